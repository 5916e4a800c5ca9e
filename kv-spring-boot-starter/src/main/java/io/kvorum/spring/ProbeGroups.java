// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.web.AdditionalPathsMapper;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.boot.health.actuate.endpoint.AdditionalHealthEndpointPath;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroup;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroups;
import org.springframework.boot.health.actuate.endpoint.HttpCodeStatusMapper;
import org.springframework.boot.health.actuate.endpoint.StatusAggregator;

/** The health groups of a service, with one indicator of the node added to each probe's group. */
final class ProbeGroups implements HealthEndpointGroups, AdditionalPathsMapper {

  private final HealthEndpointGroups groups;
  private final ProbeMembers members;

  ProbeGroups(HealthEndpointGroups groups, ProbeMembers members) {
    this.groups = groups;
    this.members = members;
  }

  @Override
  public HealthEndpointGroup getPrimary() {
    return groups.getPrimary();
  }

  @Override
  public Set<String> getNames() {
    return groups.getNames();
  }

  @Override
  public @Nullable HealthEndpointGroup get(String name) {
    HealthEndpointGroup group = groups.get(name);
    String member = members.addedTo(name);
    return group == null || member == null ? group : new Probe(group, member);
  }

  /**
   * Spring Boot, and with it Spring Security, also uses the bean of the groups as an {@code
   * AdditionalPathsMapper}.
   */
  @Override
  public @Nullable List<String> getAdditionalPaths(EndpointId id, WebServerNamespace namespace) {
    return groups instanceof AdditionalPathsMapper paths
        ? paths.getAdditionalPaths(id, namespace)
        : null;
  }

  /** A health group with one additional member. */
  private record Probe(HealthEndpointGroup group, String member) implements HealthEndpointGroup {

    @Override
    public boolean isMember(String name) {
      return name.equals(member) || group.isMember(name);
    }

    @Override
    public boolean showComponents(SecurityContext context) {
      return group.showComponents(context);
    }

    @Override
    public boolean showDetails(SecurityContext context) {
      return group.showDetails(context);
    }

    @Override
    public StatusAggregator getStatusAggregator() {
      return group.getStatusAggregator();
    }

    @Override
    public HttpCodeStatusMapper getHttpCodeStatusMapper() {
      return group.getHttpCodeStatusMapper();
    }

    @Override
    public @Nullable AdditionalHealthEndpointPath getAdditionalPath() {
      return group.getAdditionalPath();
    }
  }
}
