// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.lists;

/** The measured reads, in the order of the page. */
public enum ListRead {
  FIRST_TOTAL("a first total"),
  TOTAL("the total"),
  NEWEST("the newest 20"),
  OFFSET("20 from the middle"),
  FEED("the newest 20 of 200 authors"),
  FEED_TOTAL("the total of 200 authors"),
  TAGS("uses of each tag");

  private final String text;

  ListRead(String text) {
    this.text = text;
  }

  /** Makes the call on a blog that holds these articles. */
  public Object ask(Blog blog, Articles articles) {
    return switch (this) {
      case FIRST_TOTAL, TOTAL -> blog.total();
      case NEWEST -> blog.newest();
      case OFFSET -> blog.pageAt(articles.middle());
      case FEED -> blog.newestOf(Articles.FOLLOWED);
      case FEED_TOTAL -> blog.totalOf(Articles.FOLLOWED);
      case TAGS -> blog.usesOfTags();
    };
  }

  @Override
  public String toString() {
    return text;
  }
}
