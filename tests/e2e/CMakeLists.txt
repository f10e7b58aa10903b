# End to end: pytest with the programs just built. Each file is an entry of ctest.

add_custom_target(e2e-tests)
add_dependencies(e2e-tests zabd zabctl zabd-client-tests zabd-client-soak zabd-recipes-tests zabd-recipes-contender
    zabd-recipes-holder)

# zabd_e2e_test(<name> <file> <label> <timeout> <arguments of pytest>...)
function(zabd_e2e_test name file label timeout)
    add_test(NAME e2e/${name} COMMAND ${zabd_pytest} ${CMAKE_CURRENT_SOURCE_DIR}/${file} --server zabd ${ARGN}
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(e2e/${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout}
        ENVIRONMENT "${zabd_pytest_environment}"
        ENVIRONMENT_MODIFICATION LD_LIBRARY_PATH=path_list_append:${CMAKE_CURRENT_BINARY_DIR})
endfunction()

if(ZABD_SANITIZE)       # the client, the recipes, zabctl and the take-over, which show little without processes
    list(APPEND zabd_pytest_environment ${zabd_sanitizer_environment})
    set(names client io_threads)
    if(zabd_sanitizes_briefly)      # the same cases run on an ensemble
        zabd_e2e_test(recipes test_recipes.py e2e 900 -m "not full" -k "not test_recipes[zabd]")
        set(without_zabctl " and not its_client")       # that program is not built
    else()
        list(APPEND names recipes zabctl zabctl_top backup_stores hot_restart tls http_connections http_roles admin_events
            credentials http_credentials revoked_certificates)
        if(NOT ZABD_SANITIZE STREQUAL thread)       # which takes minutes for one command on these trees
            list(APPEND names large_trees)
        endif()
    endif()
    foreach(name ${names})
        zabd_e2e_test(${name} test_${name}.py e2e 900 -m "not (full or previous_release)")
    endforeach()
    zabd_e2e_test(init test_init.py e2e 900 -k "not killed${without_zabctl}")       # killing needs a shim
    zabd_e2e_test(recipe_sweeps test_recipe_sweeps.py e2e 900 --seed 1)
    set_tests_properties(e2e/recipes e2e/recipe_sweeps PROPERTIES COST 100 TIMEOUT 2400)
    return()
endif()

add_dependencies(e2e-tests zabd_shared zabd_simple_shared)      # some tests install the build

# LD_PRELOAD cannot hold a path with a blank, so the shims go by their names, and LD_LIBRARY_PATH has their folder.
foreach(shim machine_shim slow_disk_shim full_disk_shim interrupting_shim stalling_shim)
    add_library(zabd_${shim} MODULE ${shim}.cpp)
    target_link_libraries(zabd_${shim} PRIVATE zabd_options ${CMAKE_DL_LIBS})
    add_dependencies(e2e-tests zabd_${shim})
    string(TOUPPER zabd_${shim} variable)
    list(APPEND zabd_pytest_environment ${variable}=$<TARGET_FILE_NAME:zabd_${shim}>)
endforeach()

# --- The label of each file: `features`, unless it is named here ---------------------------------------------------------

macro(zabd_label label)
    foreach(name ${ARGN})
        list(APPEND labelled e2e/${name})
        set(label_of_${name} ${label})
    endforeach()
endmacro()

# For every change: the binary protocol; the C++ client and its recipes; HTTP; failover; what releases left; the project.
zabd_label(e2e
    vectors own_rules create_flags process clients/kazoo clients/kazoo_recipes clients/kazoo_sessions clients/words
    client recipes zabctl zabctl_arguments zabctl_watch zabctl_snapshots apply changelog data_moves first_mistakes init
    admin_http admin_tree admin_tree_acls admin_events admin_subtrees http_sessions http_values openapi
    copies evidence unlisted lock_paths ensemble ensemble_sessions ensemble_nemesis silent_failures hot_restart
    http_arguments http_changes http_conditions http_connections http_reads http_roles http_waiters
    releases released_input released_output released_programs
    hazards manual reference runner)
zabd_label(library examples programs service_churn simple_fetched simple_library source_archive subproject)
zabd_label(manual documentation)
zabd_label(previous-release upgrade)
zabd_label(browser page)
zabd_label(kubernetes kubernetes_alerts kubernetes_chart kubernetes_pods kubernetes_size kubernetes_values)
zabd_label(applications-long flink solr)
zabd_label(e2e-long ensemble_rollover kubernetes_cluster kubernetes_max_unavailable kubernetes_scaling kubernetes_upgrades
    migrate migration_guide mixed_failures mixed_heavy nginx_timeout recipe_sweeps)

# Tests with a mark of pytest.ini get an entry of their own, with the label of that mark.
set(full "(needs_java|either_rclone|mark\\.full)")
file(GLOB files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS test_*.py */test_*.py)
foreach(file ${files})
    string(REGEX REPLACE "test_(.*)\\.py$" "\\1" name ${file})
    file(READ ${file} text)
    if(DEFINED label_of_${name})
        set(label ${label_of_${name}})
    elseif(text MATCHES "\npytestmark = [^\n]*${full}")
        set(label zookeeper)
    else()
        set(label features)
    endif()

    set(rest "not previous_release")
    if(label STREQUAL previous-release)
        set(rest previous_release)
    elseif(text MATCHES "mark\\.previous_release|releases\\.previous\\(")
        zabd_e2e_test(${name}-previous ${file} previous-release 900 -m previous_release)
    endif()
    if(text MATCHES ${full} AND label MATCHES "^(e2e|features)$")
        zabd_e2e_test(${name}-full ${file} zookeeper 900 -m "full and ${rest}")
        string(APPEND rest " and not full")
    endif()
    zabd_e2e_test(${name} ${file} ${label} 900 -m ${rest})
    list(REMOVE_ITEM labelled e2e/${name})
endforeach()
if(labelled)
    message(FATAL_ERROR "these have a label, but no file: ${labelled}")
endif()
set_tests_properties(e2e/released_programs-full PROPERTIES LABELS library)
set_tests_properties(e2e/procedures PROPERTIES LABELS "features;manual")
set_tests_properties(e2e/kubernetes_upgrades e2e/kubernetes_scaling e2e/kubernetes_max_unavailable e2e/migration_guide
    e2e/backup_stores e2e/bucket_kinds e2e/bucket_sweeps e2e/bucket_sweeps-full e2e/installed_headers
    PROPERTIES TIMEOUT 2400)

# --- Files that run again, with other options ---------------------------------------------------------------------------

zabd_e2e_test(differential-sample test_differential.py samples 900 --operations 5000)
zabd_e2e_test(mixed-sample test_mixed.py samples 900 -k "every_kind or moves_between")
zabd_e2e_test(page-sample test_page.py samples 900 --specs "overview browse edit")
zabd_e2e_test(kubernetes_scaling-usual test_kubernetes_scaling.py kubernetes 900 -k usual)

zabd_e2e_test(differential-long test_differential.py e2e-long 7200 --operations 400000)
zabd_e2e_test(interruption-long test_interruption.py e2e-long 7200 --stride 1)
zabd_e2e_test(kill9-long test_kill9.py e2e-long 7200 --rounds 500)
zabd_e2e_test(ensemble_rollover-long test_ensemble_rollover.py e2e-long 7200 --rounds 300)
zabd_e2e_test(service_churn-long test_service_churn.py e2e-long 7200 --rounds 250)     # 100 expiries of 3 s each
foreach(part RANGE 1 5)     # as a whole, each would take too long for one part of a stage
    zabd_e2e_test(corruption-long-${part} test_corruption.py e2e-long 7200 --stride 1 --part ${part}/5)
    zabd_e2e_test(procedures-long-${part} test_procedures.py e2e-long 7200 --stride 1 --part ${part}/5)
    zabd_e2e_test(ensemble_nemesis-long-${part} test_ensemble_nemesis.py e2e-long 7200 --rounds 60)
    zabd_e2e_test(mixed_random-long-${part} test_mixed_random.py e2e-long 7200 --rounds 20)
endforeach()
foreach(part RANGE 1 9)
    zabd_e2e_test(bucket_sweeps-long-${part} test_bucket_sweeps.py e2e-long 7200 --stride 1 --part ${part}/9)
endforeach()

# Beside ZooKeeper 3.9: the most telling tests, and the others in a long stage of their own.
zabd_e2e_test(differential-3.9 test_differential.py zookeeper 900 --zookeeper 3.9 --operations 5000)
zabd_e2e_test(mixed-3.9 test_mixed.py zookeeper 900 --zookeeper 3.9 -k "every_kind or moves_between")
zabd_e2e_test(migration_guide-3.9 test_migration_guide.py zookeeper 900 --zookeeper 3.9 -k "old_files and all-serve")
foreach(name migrate mixed_features)
    zabd_e2e_test(${name}-3.9 test_${name}.py zookeeper 900 --zookeeper 3.9)
endforeach()
foreach(name differential mixed mixed_failures mixed_heavy mixed_random reconfig_mixed late_writes link_breaker
        data_directories adoption migration_guide tls_quorum sasl_quorum word_formats)
    zabd_e2e_test(${name}-3.9-long test_${name}.py zookeeper-3.9-long 1800 --zookeeper 3.9 -m full)
endforeach()

# The clients' suites on an ensemble whose leader is killed again and again.
zabd_e2e_test(clients/kazoo-restless clients e2e 600 --server zabd-ensemble -k kazoo)
zabd_e2e_test(clients/all-restless clients e2e-long 3600 --server zabd-ensemble)

# --- Scheduling ---------------------------------------------------------------------------------------------------------

# Solr and Flink have several JVMs each. Beside Java, single steps of the browser's specs run out of time.
set_tests_properties(e2e/solr e2e/flink e2e/page e2e/page-sample PROPERTIES RUN_SERIAL ON)

# ctest begins with these, which take longest, so that none of them runs alone at the end.
set_tests_properties(e2e/mixed e2e/migrate-3.9 e2e/recipes e2e/kill9 e2e/corruption e2e/procedures
    PROPERTIES COST 200)
set_tests_properties(e2e/differential e2e/examples e2e/recipes-full e2e/reconfig_mixed
    e2e/ensemble_textbook e2e/ensemble e2e/new_ensemble e2e/tls e2e/self_repair e2e/reconfig e2e/ensemble_nemesis
    e2e/cut_off_members e2e/hot_restart_faults e2e/hot_restart_matrix e2e/hot_restart_matrix-full PROPERTIES COST 100)
