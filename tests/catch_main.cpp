// The main function of every test program.
#if ZABD_CATCH_VERSION >= 3

#include <catch2/catch_session.hpp>

int main(int argc, char** argv) { return Catch::Session().run(argc, argv); }

#else

#define CATCH_CONFIG_MAIN
#define CATCH_CONFIG_CONSOLE_WIDTH 160  // findings with a path and a line on one line
#include <catch2/catch.hpp>

#endif
