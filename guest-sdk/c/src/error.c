#include "configurator/error.h"

#include "configurator/text.h"
#include "internal.h"

const cfgr_error *cfgr_error_of(cfgr_error error) {
    cfgr_error *copy = cfgr_place(sizeof *copy, _Alignof(cfgr_error));
    *copy = error;
    copy->message = error.message == NULL ? "" : cfgr_copy(error.message);
    copy->code = cfgr_copy(error.code);
    return copy;
}
