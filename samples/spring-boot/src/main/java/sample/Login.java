// SPDX-License-Identifier: Apache-2.0
package sample;

import java.security.Principal;
import java.util.Map;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Spring Security runs at its defaults, with a form at /login. Spring Session keeps the login, so
 * it holds on every replica.
 */
@RestController
class Login {

  /** The user, and the token that a write sends in the header X-CSRF-TOKEN. */
  @GetMapping("/me")
  Map<String, String> me(Principal user, CsrfToken token) {
    return Map.of("user", user.getName(), "token", token.getToken());
  }
}
