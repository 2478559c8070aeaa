"""CAs with constraints: for each kind a chain that meets it and one that violates it, at Aviary and at Apache ZooKeeper."""
import dataclasses
import functools
import ssl

import pytest

from harness import places
from harness.certificates import Authority, run
from harness.tls import NETTY, word
from harness.waiting import eventually

NAMES, POLICY = "the nameConstraints of", "the policyConstraints of"
CORP = "permitted;DNS:corp.test,permitted;email:corp.test"
UPN = "otherName:1.3.6.1.4.1.311.20.2.3;UTF8:"
ONE, TWO, ANY = (f"certificatePolicies=critical,{oid}\n" for oid in ("1.2.3.1", "1.2.3.2", "2.5.29.32.0"))
REQUIRE, MAP = "policyConstraints=critical,requireExplicitPolicy:", "policyMappings=critical,1.2.3.1:1.2.3.2\n"
CA = "basicConstraints=critical,CA:TRUE"
RSA, PSS = "RSA -pkeyopt rsa_keygen_bits:", "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest"


@dataclasses.dataclass
class Chain:
    """The extensions of the CAs below a root, and of a client. `refusal` is a part of the log line. `key` and `signature` are the root's."""
    issuers: list[str]
    client: str = ""
    refusal: str | None = None
    subject: str = "/O=Corp/CN=an application"
    serial: int = 7
    root: str = ""
    key: str = "EC -pkeyopt ec_paramgen_curve:P-256"
    signature: str = ""
    forged: bool = False


def named(constraint, name, refusal=None, **more):
    return Chain([f"nameConstraints=critical,{constraint}"], name and f"subjectAltName={name}", refusal, **more)


CHAINS = [
    *(chain for base, inside, outside in (
        ("DNS:corp.test", "DNS:App.CORP.test", "DNS:evilcorp.test"),
        ("email:corp.test", "email:a@corp.test", "email:a@sub.corp.test"),
        ("email:.corp.test", "email:a@sub.corp.test", "email:a@corp.test"),
        ("email:a@corp.test", "email:a@corp.test", "email:ba@corp.test"),
        ("IP:10.0.0.0/255.128.0.0", "IP:10.127.0.1", "IP:10.128.0.1"),
        ("IP:fd00::/ffff::", "IP:fd00::1", "IP:10.0.0.1"),
        ("URI:.corp.test", "URI:spiffe://a.corp.test:1/b", "URI:spiffe://a.corp.test@other.test/a.corp.test"),
    ) for chain in (named(f"permitted;{base}", inside), named(f"permitted;{base}", outside, NAMES),
                    named(f"excluded;{base}", outside), named(f"excluded;{base}", inside, NAMES))),
    named(CORP, "DNS:app.corp.test"),
    named(CORP, "DNS:app.corp.test,DNS:other.test", NAMES),
    named(CORP, "", subject="/CN=app.corp.test"),
    named(CORP, "", subject="/CN=my_app"),
    named(CORP, "", NAMES, subject="/CN=other.test"),
    named(CORP, "email:a@corp.test", NAMES, subject="/CN=other.test"),
    named(CORP, "", NAMES, subject="/CN=app.corp.test/emailAddress=a@other.test"),
    named("permitted;IP:10.0.0.0/255.0.0.0", "", NAMES, subject="/CN=11.0.0.1"),
    named("permitted;dirName:corp", "", subject="/O=CORP/CN=app"),
    named("permitted;dirName:corp", "", NAMES, subject="/O=Other/O=Corp/CN=app"),
    named("excluded;dirName:corp", "", subject="/O=Other/CN=app"),
    named("excluded;dirName:corp", "", NAMES, subject="/O=corp/CN=app"),
    named(f"permitted;{UPN}@corp.test", "DNS:app.corp.test"),
    named(f"permitted;{UPN}@corp.test", f"{UPN}a@other.test", NAMES),
    Chain([f"nameConstraints={CORP}", "nameConstraints=permitted;DNS:other.test"], "subjectAltName=DNS:other.test", NAMES),
    Chain([f"nameConstraints={CORP}", "subjectAltName=DNS:other.test"], "", NAMES),
    Chain([f"{ONE}{REQUIRE}0"], ONE),
    Chain([f"{ONE}{REQUIRE}0"], TWO, POLICY),
    Chain([f"{ONE}{REQUIRE}0".replace("critical,", "")], "", POLICY),
    Chain([f"{ONE}{REQUIRE}0", ""], ONE, POLICY),
    Chain([f"{REQUIRE}2"]),
    Chain([f"{REQUIRE}2", ""], "", POLICY),
    Chain([f"{ONE}{REQUIRE}0", ONE + MAP], TWO),
    Chain([f"{ONE}{REQUIRE}0", ONE + MAP], ONE, POLICY),
    Chain([f"{ONE}{REQUIRE}0,inhibitPolicyMapping:1", ONE + MAP], TWO),
    Chain([f"{ONE}{REQUIRE}0,inhibitPolicyMapping:0", ONE + MAP], TWO, POLICY),
    Chain([f"{ONE}{REQUIRE}0\ninhibitAnyPolicy=critical,1", ANY], ONE),
    Chain([f"{ONE}{REQUIRE}0\ninhibitAnyPolicy=critical,0", ANY], ONE, POLICY),
    Chain([f"{CA},pathlen:1", ""]),
    Chain([f"{CA},pathlen:0", ""], "", "the pathlen of"),
    Chain(["basicConstraints=CA:FALSE"], "", "not a certificate authority"),
    Chain(["keyUsage=digitalSignature"], "", "keyCertSign"),
    Chain(["1.2.3.4=critical,DER:0500"], "", "unknown critical extension 1.2.3.4"),
    Chain([], "1.2.3.5=critical,DER:0500", "unknown critical extension 1.2.3.5"),
    Chain([""], serial=-1000),
    Chain([], "extendedKeyUsage=clientAuth,clientAuth"),
    Chain([], "extendedKeyUsage=serverAuth,serverAuth", "clientAuth"),
    Chain(["keyUsage=DER:0303000600"], "keyUsage=DER:0303008000"),
    Chain([], "keyUsage=DER:0303002000", ""),
    # The trust store has these CAs too, and they weaken no check of the others.
    *(named(CORP, name, refusal, key=key, signature=signature)
      for key, signature in ((RSA + "1024", ""), (RSA + "2048", "-sha512"), (RSA + "2048", PSS), (RSA + "2048", f"-sha384 {PSS}"))
      for name, refusal in (("DNS:a.corp.test", None), ("DNS:a.other.test", NAMES))),
    *(Chain([], "", "has not signed it", key=RSA + "2048", signature=signature, forged=True) for signature in ("-sha512", PSS)),
    Chain([], "", "in a supported form", key=RSA + "768"),
    # Java ignores the constraints of a CA in the trust store.
    Chain([], subject="/CN=app", root=f"nameConstraints=critical,{CORP}"),
    Chain([], "subjectAltName=DNS:other.test", NAMES, root=f"nameConstraints=critical,{CORP}"),
    Chain([], ONE, root=f"{REQUIRE}0"),
    Chain([], "", POLICY, root=f"{REQUIRE}0"),
]


def issue(folder, chains):
    """Returns the trust store, and the files (chain, key) of each client."""
    @functools.cache
    def new_key(kind, level):
        key = folder / f"{level}-{kind.rpartition(':')[2]}.key"
        run("openssl", "genpkey", "-algorithm", *kind.split(), "-out", key)
        return key
    made, roots, clients = {}, set(), []
    for number, chain in enumerate(chains):
        levels = [each if "basicConstraints" in each else f"{CA}\n{each}" for each in (chain.root, *chain.issuers)]
        levels.append(f"basicConstraints=CA:FALSE\n{chain.client}")
        keys = [new_key(Chain.key if level else chain.key, level) for level in range(len(levels))]
        files = []
        for level, extensions in enumerate(levels):
            subject = chain.subject if level == len(levels) - 1 else None
            file = made.setdefault((*files, extensions, subject, chain.serial, chain.key, chain.signature), folder / f"{number}-{level}.crt")
            if not file.exists():
                (folder / "ext").write_text(f"[own]\n{extensions}\n[corp]\nO=Corp\n")
                signer = ["-CA", files[-1], "-CAkey", keys[level - 1]] if files else []
                run("openssl", "req", "-x509", "-key", keys[level], *signer, "-subj", subject or f"/O=Corp/CN=CA {file.stem}", "-days", 90,
                    *(chain.signature.split() if level < 2 else []),
                    "-set_serial", chain.serial, "-config", folder / "ext", "-extensions", "own", "-out", file)
            files.append(file)
        roots.add(files[0].read_text())
        clients.append((folder / f"{number}.pem", keys[len(files) - 1]))
        shown = "".join(each.read_text() for each in files[:0:-1])
        if chain.forged:
            shown = ssl.DER_cert_to_PEM_cert(ssl.PEM_cert_to_DER_cert(shown).replace(b"an application", b"administrators"))
        clients[-1][0].write_text(shown)
    (folder / "trust.pem").write_text("".join(roots))
    return folder / "trust.pem", clients


@pytest.fixture
def verdicts(make_server, tmp_path):
    """verdicts(kind, chains, **config) yields each chain, and whether a server admits it. It checks the reasons in Aviary's log."""
    def each(kind, chains, **config):
        authority, port = Authority(tmp_path / "tls"), places.free_port()
        trust, clients = issue(authority.folder, chains)
        config |= {"ssl.keyStore.location": authority.pem_store(*authority.issue("server", "/CN=server", algorithm="ec")),
                   "ssl.trustStore.location": trust, "secureClientPort": port}
        server = make_server(kind, **NETTY, **config).start().wait_serving()
        for chain, client in zip(chains, clients):
            try:
                admitted = word(port, "ruok", authority=authority, certificate=client)[0] == "imok"
            except OSError:
                admitted = False
            if kind == "aviary" and chain.refusal and not admitted:
                eventually(lambda: chain.refusal in server.log.splitlines()[-1], 10, f"the reason for {chain}")
            yield chain, admitted
    return each


@pytest.mark.ours
@pytest.mark.budget(300)
@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_a_chain_counts_only_within_the_constraints_of_its_cas(verdicts, kind):
    wrong = [chain for chain, admitted in verdicts(kind, CHAINS) if admitted != (chain.refusal is None or kind == "apache" and chain.root != "")]
    assert not wrong, "\n".join(map(str, wrong))


@pytest.mark.ours
def test_constraints_cover_every_name_that_can_pass_for_a_host(verdicts):
    local, other = "nameConstraints=permitted;IP:127.0.0.0/255.0.0.0", "nameConstraints=permitted;DNS:corp.test,excluded;DNS:zk.corp.test"
    chains = [Chain([], "subjectAltName=IP:127.0.0.1", root=local, serial=-5),
              Chain([], "subjectAltName=email:a@corp.test", NAMES, subject="/CN=localhost", root=other),
              Chain([], "subjectAltName=IP:127.0.0.1,DNS:*.a.corp.test", root=other),
              Chain([], "subjectAltName=IP:127.0.0.1,DNS:*.corp.test", NAMES, root=other)]
    assert [admitted for _, admitted in verdicts("aviary", chains, **{"ssl.clientHostnameVerification": "true"})] == [True, False, True, False]
