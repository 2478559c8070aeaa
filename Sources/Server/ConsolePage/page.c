// Puts the files of the console into the program, which only C can do. Their texts are one page then.

#include "ConsolePage.h"

// The language of the package's C is older than the directive; Clang knows it in every language.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const char html[] = {
#embed "console.html"
};

static const char css[] = {
#embed "console.css"
};

// One script: a file may use the names of all files, but at once only those of the files above it.
static const char js[] = {
#embed "script/text.js" suffix(,)
#embed "script/elements.js" suffix(,)
#embed "script/rows.js" suffix(,)
#embed "script/data.js" suffix(,)
#embed "script/routes.js" suffix(,)
#embed "script/verdict.js" suffix(,)
#embed "script/ring.js" suffix(,)
#embed "script/servers.js" suffix(,)
#embed "script/samples.js" suffix(,)
#embed "script/past.js" suffix(,)
#embed "script/overview.js" suffix(,)
#embed "script/graphs.js" suffix(,)
#embed "script/doctor.js" suffix(,)
#embed "script/traffic.js" suffix(,)
#embed "script/bytes.js" suffix(,)
#embed "script/history.js" suffix(,)
#embed "script/znode.js" suffix(,)
#embed "script/branches.js" suffix(,)
#embed "script/tree.js" suffix(,)
#embed "script/search.js" suffix(,)
#embed "script/change.js" suffix(,)
#embed "script/sessions.js" suffix(,)
#embed "script/locks.js" suffix(,)
#embed "script/account.js" suffix(,)
#embed "console.js"
};

const char *const console_html = html;
const size_t console_html_size = sizeof html;
const char *const console_css = css;
const size_t console_css_size = sizeof css;
const char *const console_js = js;
const size_t console_js_size = sizeof js;
