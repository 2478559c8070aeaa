# The rpm: the files of the tarball below /usr, and no service. pack_rpm.py defines `aviary_version` and `aviary_files`.
Name: aviary
Version: %{aviary_version}
Release: 1
Summary: ZooKeeper server and ensemble launcher without a JVM
License: Apache-2.0

# The program stays the same bytes as in the tarball.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

%description
Aviary speaks the protocols and reads the files of Apache ZooKeeper 3.9.
The program aviary starts, shows and changes whole ensembles.

%install
mkdir -p %{buildroot}/usr
cp -a "%{aviary_files}/." %{buildroot}/usr
gzip -9n %{buildroot}/usr/share/man/man1/aviary.1

%files
%defattr(-,root,root,755)
/usr/bin/aviary
/usr/share/aviary
/usr/share/man/man1/aviary.1.gz
/usr/share/bash-completion/completions/aviary
/usr/share/zsh/site-functions/_aviary
/usr/share/fish/vendor_completions.d/aviary.fish
%dir /usr/share/doc/aviary
/usr/share/doc/aviary/Package.resolved
/usr/share/doc/aviary/sbom.spdx.json
/usr/share/doc/aviary/*.md
/usr/share/doc/aviary/Documentation
/usr/share/doc/aviary/compose
/usr/share/doc/aviary/conf
%license /usr/share/doc/aviary/licences
