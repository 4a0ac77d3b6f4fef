// expect: view_of_temporary*string_view*a view in the message or reply refers to a temporary
// flags: -Werror=deprecated-declarations
#include <string>

#include "casty/actor.hpp"

#ifdef CASTY_CONTROL
using Data = std::string;
#else
using Data = std::string_view;
#endif

void reply(const casty::reply_to<Data>& asker) { asker.tell(std::to_string(1)); }
