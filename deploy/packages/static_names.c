// Keeps the static program from loading the modules that /etc/nsswitch.conf names. They were built
// for the machine's own C library, and can crash a program that contains another one. The two
// sources below are part of glibc since 2.34. This is C because the workspace forbids unsafe Rust.

#include <nss.h>

__attribute__((constructor)) static void use_only_built_in_sources(void) {
    __nss_configure_lookup("hosts", "files dns");
    // For the home directory, if HOME is not set.
    __nss_configure_lookup("passwd", "files");
}
