// SPDX-License-Identifier: GPL-2.0-or-later
// A minimal XPath wrapper around pugixml, for the output of Pacemaker's tools.
#pragma once

#include <memory>
#include <pugixml.hpp>
#include <string>
#include <vector>

#include "text.h"

namespace o2member {

/// An XML element that shares ownership of its document.
class Xml {
 public:
  /// Parses the root element of `text`, ignoring log messages around it. The element is empty if the XML is
  /// malformed.
  explicit Xml(const std::string& text) : document_(std::make_shared<pugi::xml_document>()) {
    if (document_->load_buffer(text.data(), text.size())) element_ = document_->document_element();
  }
  explicit operator bool() const { return !element_.empty(); }
  /// Returns the text of the first node that matches the XPath expression, or an empty string.
  std::string get(const char* xpath) const { return pugi::xpath_query(xpath).evaluate_string(element_); }
  std::vector<Xml> all(const char* xpath) const {
    std::vector<Xml> found;
    for (const pugi::xpath_node& match : element_.select_nodes(xpath))
      found.emplace_back(*this).element_ = match.node();
    return found;
  }

 private:
  std::shared_ptr<pugi::xml_document> document_;
  pugi::xml_node element_;
};

/// Escapes text for use as an attribute value in double quotes.
inline std::string xml_escaped(const std::string& text) {
  return replaced(replaced(replaced(text, "&", "&amp;"), "<", "&lt;"), "\"", "&quot;");
}

}  // namespace o2member
