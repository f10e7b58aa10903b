# The Debian packages and the image. Each entry builds the packages itself, from ccache after the first time.

# zabd_install_test(<name> <label> <arguments of pytest>...)
function(zabd_install_test name label)
    add_test(NAME install/${name} COMMAND ${zabd_pytest} --durations=5 ${CMAKE_CURRENT_SOURCE_DIR} ${ARGN}
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(install/${name} PROPERTIES LABELS ${label} TIMEOUT 7200 ENVIRONMENT "${zabd_pytest_environment}")
endfunction()

zabd_install_test(packages install -m "not long" -k "not test_image")
zabd_install_test(image image -m "not long" -k test_image)
zabd_install_test(upgrades packages-long -m "long and not production" -k "not test_image and not arm64")
zabd_install_test(dockerfile packages-long -m long -k test_image)
zabd_install_test(arm64 packages-long -m long -k arm64)
zabd_install_test(production production-long -m production)
