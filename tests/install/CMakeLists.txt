# The Debian packages and the image. Each entry builds the packages itself, from ccache after the first time.

# zabd_install_test(<name> <label> <arguments of pytest>...)
function(zabd_install_test name label)
    add_test(NAME install/${name} COMMAND ${zabd_pytest} --durations=5 ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(install/${name} PROPERTIES LABELS ${label} TIMEOUT 7200 ENVIRONMENT "${zabd_pytest_environment}")
endfunction()

file(GLOB image CONFIGURE_DEPENDS test_image*.py)
file(GLOB arm64 CONFIGURE_DEPENDS test_*arm64.py)
file(GLOB packages CONFIGURE_DEPENDS test_*.py)
list(REMOVE_ITEM packages ${image} ${arm64})

zabd_install_test(packages install ${packages} -m "not long")
zabd_install_test(image image ${image} -m "not long")
zabd_install_test(upgrades packages-long ${packages} -m "long and not production")
zabd_install_test(dockerfile packages-long ${image} -m long)
zabd_install_test(arm64 packages-long ${arm64})
zabd_install_test(production production-long ${packages} -m production)
