# Installs the server, zabctl, and for C++ programs the client and the recipes: client/zabdConfig.cmake names their targets.

if(ZABD_SANITIZE)
    return()
endif()
include(GNUInstallDirs)

install(TARGETS zabd zabctl)
foreach(program zabd zabctl)
    get_target_property(folder ${program} SOURCE_DIR)
    install(FILES ${folder}/bash_completion DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
        RENAME ${program})
endforeach()
install(FILES README.md CHANGELOG.md CONTRIBUTING.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR})       # where README links to them

set(libraries base wire asio sasl client contenders recipes testing dns tls)      # cold code last: see zabd_link_first()
set(include_dir ${CMAKE_INSTALL_INCLUDEDIR}/zabd)
foreach(library ${libraries})
    set_target_properties(zabd_${library} PROPERTIES EXPORT_NAME ${library})
    target_compile_features(zabd_${library} PUBLIC cxx_std_23)
    set_target_properties(zabd_${library} PROPERTIES POSITION_INDEPENDENT_CODE ON)     # for plugins
    target_include_directories(zabd_${library} INTERFACE
        $<INSTALL_INTERFACE:${include_dir}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
    install(TARGETS zabd_${library} EXPORT zabd-targets)
endforeach()

# All of it as one shared library, of the objects that the static ones have.
list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_OBJECTS:zabd_\\1>" OUTPUT_VARIABLE objects)
add_library(zabd_shared SHARED ${objects})
set_target_properties(zabd_shared PROPERTIES EXPORT_NAME shared OUTPUT_NAME zabd VERSION ${PROJECT_VERSION}
    SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
target_link_libraries(zabd_shared PRIVATE zabd_options Boost::headers OpenSSL::SSL sasl2 gssapi_krb5
    PUBLIC Threads::Threads)
target_compile_features(zabd_shared PUBLIC cxx_std_23)
target_compile_definitions(zabd_shared INTERFACE BOOST_ASIO_SEPARATE_COMPILATION)
target_include_directories(zabd_shared INTERFACE
    $<INSTALL_INTERFACE:${include_dir}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
install(TARGETS zabd_shared EXPORT zabd-targets)

# <zabd/zabd.hpp>, with a copy of all that it needs, which it keeps to itself.
set_target_properties(zabd_simple PROPERTIES POSITION_INDEPENDENT_CODE ON)
add_library(zabd_simple_shared SHARED $<TARGET_OBJECTS:zabd_simple>)
set_target_properties(zabd_simple_shared PROPERTIES EXPORT_NAME simple)
zabd_simple_library(zabd_simple_shared)
target_include_directories(zabd_simple_shared INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
install(TARGETS zabd_simple_shared EXPORT zabd-targets)

install(CODE "set(headers \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${include_dir}\")
    set(boost_version ${Boost_VERSION})")
install(SCRIPT client/name_headers.cmake)
install(EXPORT zabd-targets NAMESPACE zabd:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/zabd)

include(CMakePackageConfigHelpers)
write_basic_package_version_file(zabdConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES client/zabdConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/zabdConfigVersion.cmake
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/zabd)
file(RELATIVE_PATH up /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)       # so that an installation may be moved
configure_file(client/zabd.pc.in zabd.pc @ONLY)
configure_file(recipes/simple/zabd-simple.pc.in zabd-simple.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/zabd.pc ${CMAKE_CURRENT_BINARY_DIR}/zabd-simple.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
