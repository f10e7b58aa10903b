# Recipes against a live server. tests/e2e/test_recipes.py starts the servers and runs each case as a process of its own.

file(GLOB sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/(contender|holder)\\.cpp$")
zabd_catch_program(zabd-recipes-tests ${sources} LINK zabd_simple fmt::fmt)

# One that contends together with programs of other libraries (tests/e2e/test_recipes_interop.py).
add_executable(zabd-recipes-contender contender.cpp)
target_link_libraries(zabd-recipes-contender PRIVATE zabd_recipes fmt::fmt)
zabd_use_headers(zabd-recipes-contender zabd_test_headers)

# One whose credentials end while it holds a lock (tests/e2e/test_client_tokens.py).
add_executable(zabd-recipes-holder holder.cpp)
target_link_libraries(zabd-recipes-holder PRIVATE zabd_simple fmt::fmt)
