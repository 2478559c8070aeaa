#ifndef CONSOLEPAGE_H
#define CONSOLEPAGE_H

#include <stddef.h>

/// The page, in UTF-8. `<!--STYLE-->` and `<!--SCRIPT-->` stand in it once each, for the texts below between their tags.
extern const char *const console_html;
extern const size_t console_html_size;

/// The content of the page's `<style>`.
extern const char *const console_css;
extern const size_t console_css_size;

/// The content of the page's `<script>`.
extern const char *const console_js;
extern const size_t console_js_size;

#endif
