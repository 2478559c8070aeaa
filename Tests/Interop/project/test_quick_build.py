"""The quick build precompiles headers for BoringSSL. Both copies must keep the prefixes that tell their symbols apart."""
import subprocess

import pytest

from harness import places

pytestmark = pytest.mark.ours


def test_the_symbols_of_boringssl_keep_their_prefixes() -> None:
    listing = subprocess.run(["nm", "--defined-only", "--extern-only", places.aviary_binary()], text=True, capture_output=True, check=True)
    symbols = {line.split()[-1] for line in listing.stdout.splitlines()}
    assert {"CNIOBoringSSL_SSL_new", "CNIOBoringSSL_EVP_sha256", "CCryptoBoringSSL_EVP_sha256"} <= symbols
    assert not [name for name in symbols if name.startswith(("SSL_", "EVP_", "X509_", "BN_", "CRYPTO_"))]
