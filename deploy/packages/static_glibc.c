// Adapts glibc to a static program. This is C because the workspace forbids unsafe Rust.

#include <nss.h>
#include <string.h>
#include <sys/random.h>

// The modules that /etc/nsswitch.conf names were built for the machine's own C library, and can
// crash a program that contains another one. These sources are part of glibc since 2.34.
__attribute__((constructor)) static void use_only_built_in_sources(void) {
    __nss_configure_lookup("hosts", "files dns");
    // For the home directory, if HOME is not set.
    __nss_configure_lookup("passwd", "files");
}

void *__real_dlsym(void *library, const char *name);

// The linker sends all calls of `dlsym` here, which finds nothing in a static program. The crate
// getrandom would then read /dev/urandom, and panic in a root folder that has no devices.
void *__wrap_dlsym(void *library, const char *name) {
    return strcmp(name, "getrandom") == 0 ? (void *)getrandom : __real_dlsym(library, name);
}
