# The tests link this. Users get a shared library of the same objects (cmake/install.cmake).
zabd_folder(zabd_simple LEVEL WARM LINK zabd_recipes)
set_target_properties(zabd_simple PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
