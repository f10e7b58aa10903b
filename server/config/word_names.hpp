// The four-letter words that a server knows.
#pragma once

#include <string_view>

namespace zabd::server {

/// Sorted.
inline constexpr std::string_view kFourLetterWords[] = {"conf", "cons", "crst", "dirs", "dump", "envi",
                                                        "gtmk", "hash", "isro", "mntr", "ruok", "srst",
                                                        "srvr", "stat", "stmk", "wchc", "wchp", "wchs"};

}  // namespace zabd::server
