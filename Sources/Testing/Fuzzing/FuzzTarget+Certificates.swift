import Certificates
import Configuration
import NIOSSL

// The fuzz target for the certificates that a client or a server shows in a handshake.

extension FuzzTarget {
    /// Checks a chain of certificates in DER, with a separator between them.
    static let certificates = FuzzTarget(name: "certificates", seeds: SampleChain.seeds) { input in
        let shown = input.split(separator: SampleChain.separator).compactMap {
            try? NIOSSLCertificate(bytes: Array($0), format: .der)
        }
        guard let first = shown.first, let root = SampleChain.all.last else { return -1 }
        let verdicts = ChainVerdicts(shown, trusting: root, host: "b.a.zk.test", now: 2_000_000_000)
        let identity = ClientCertificate(first)
        precondition(
            verdicts.trust != nil || SampleChain.all.contains { ClientCertificate($0) == identity },
            "a forged certificate is trusted")
        precondition(verdicts.trust == nil || shown != SampleChain.all, "the sample is refused")
        return verdicts.outcome
    }
}

/// A client, an issuer with each kind of constraint, and a root that signs with RSA-PSS.
private enum SampleChain {
    static let separator = Array("<->".utf8)
    static let all = (try? NIOSSLCertificate.fromPEMBytes(Array(text.utf8))) ?? []
    static let seeds = (1...3).map { count in
        Array(all.prefix(count).compactMap { try? $0.toDERBytes() }.joined(separator: separator))
    }

    private static let text = """
        -----BEGIN CERTIFICATE-----
        MIIBoDCCAUagAwIBAgIBATAKBggqhkjOPQQDAjARMQ8wDQYDVQQDDAZpc3N1ZXIw
        IBcNMjcwMTAzMTUzNDEyWhgPMjEyNjEyMTAxNTM0MTJaMCAxDTALBgNVBAoMBFNo
        b3AxDzANBgNVBAMMBm9yZGVyczBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABGqc
        J4H+p0me5SdUkydeFyUHMLRbpgVptZkiMj8+FwCbNF72vJbQPAr7J4KiQgIPT8NT
        7OKfaCuDHpcZQ3Qdj12jfjB8MD0GA1UdEQQ2MDSCCyouYS56ay50ZXN0hwQKAAAB
        gQlhQHprLnRlc3SGFHNwaWZmZTovL2EuemsudGVzdC9iMAsGA1UdDwQEAwIHgDAd
        BgNVHSUEFjAUBggrBgEFBQcDAgYIKwYBBQUHAwEwDwYDVR0gBAgwBjAEBgIqBDAK
        BggqhkjOPQQDAgNIADBFAiEA33eVak06eLfBlvnjLZYbUE4pd83gPNDJ9QCx72Oc
        9sUCIE0G4fab+MJWvcOWZM7Vkjy+0Udqpj3b/HhyrV+uP8yT
        -----END CERTIFICATE-----
        -----BEGIN CERTIFICATE-----
        MIIC9DCCAaigAwIBAgIBATBBBgkqhkiG9w0BAQowNKAPMA0GCWCGSAFlAwQCAQUA
        oRwwGgYJKoZIhvcNAQEIMA0GCWCGSAFlAwQCAQUAogMCASAwDzENMAsGA1UEAwwE
        cm9vdDAgFw0yNzAxMDMxNTM0MTJaGA8yMTI2MTIxMDE1MzQxMlowETEPMA0GA1UE
        AwwGaXNzdWVyMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE9d0fwCxKZOKghC8I
        Z1qoq5sse7+O4ep2UuknCcgxYGVC2gt3/kaNizaP+w2m5L5YM2Z2YOKf7y6d8Duw
        FAtWYaOBuTCBtjAPBgNVHRMBAf8EBTADAQH/MGAGA1UdHgEB/wRWMFSgQzAJggd6
        ay50ZXN0MAqHCAoAAAD/AAAAMAmBB3prLnRlc3QwCoYILnprLnRlc3QwE6QRMA8x
        DTALBgNVBAoMBFNob3ChDTALggl4LnprLnRlc3QwDwYDVR0gBAgwBjAEBgIqAzAT
        BgNVHSEEDDAKMAgGAioDBgIqBDAPBgNVHSQECDAGgAEAgQEBMAoGA1UdNgQDAgEA
        MEEGCSqGSIb3DQEBCjA0oA8wDQYJYIZIAWUDBAIBBQChHDAaBgkqhkiG9w0BAQgw
        DQYJYIZIAWUDBAIBBQCiAwIBIAOCAQEAg2rX1q25BLxkBMmqSS0vWVKiJIWJHmS/
        n3Lt4Mqq1UnxIU0FubpNY/lBtc8Eah8sa7PMKdfNSjT2RaY+xekNURkz85VOuRwD
        NAt9y6CzoT6C0maGZfH2S3bELKOyogYm9DQPyELtanPYONQCBldPxZoCYjejHZ9u
        boNAHVnu4qqyI+OmxaSg4tZmsqjdF5xHmJyYqyJrwV2ASDFu0PmSUvTkPxckGRl2
        R8x3MhlymhzSPhBqAFbNDBNwHAGbEBBb0EkpSnGptnLXEX935zbeoQQui3ASEwoh
        LEeQ4VH/N8NCV9LfRTwJON4NHv9ijunkiQ93f57JdHR7F/gPlBAeXA==
        -----END CERTIFICATE-----
        -----BEGIN CERTIFICATE-----
        MIICvjCCAaagAwIBAgIBATANBgkqhkiG9w0BAQsFADAPMQ0wCwYDVQQDDARyb290
        MCAXDTI3MDEwMzE1MzQxMloYDzIxMjYxMjEwMTUzNDEyWjAPMQ0wCwYDVQQDDARy
        b290MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAnke5Ds4cCGEIAT4p
        /gym7uyaR+s/T8YLbpAdAvrIAmuQ30y/fTOo+rrMzpUCTt0OCMOAtmvDBfgwXjy8
        jnuif2QhFjuz9dJ+zTmmoGAXiukxdzhudAfHk/kxsN3olxo0SJxuRJle8SqeeWDy
        iGJNrUZioZhhc5bYn9eECGYZX6CWk9vDtplmDDnGEPS/eIn4OP0y8Of/qF+HsqjL
        HJ7+KMZhH3RWuo5UCcGxkHpeOQtx84npM0kfGLHqH215DL6aQByTq1CDNU9EqzT2
        y6KXN3+kU5/9EnG/CTJ9m78uewgG0uGfWzMdXe1IuSFP7kUmKzSKRPm4uRMnKypa
        QJKuwwIDAQABoyMwITASBgNVHRMBAf8ECDAGAQH/AgEBMAsGA1UdDwQEAwICBDAN
        BgkqhkiG9w0BAQsFAAOCAQEAc0sYzo3/wMCAjYA6TOGaJ/Rrxch8wj0Bf30wNT7o
        m9glrORplwkfqdtcRAwfAeryCKubTFy3T+8YKR13tbYEE21K1t72Uw+EUU5RrVwq
        OHNx7z+SpmiNB9hIxa16NG2VQxTt3Vvaw96433kxAfqEYk/20XzPAUcgye3901/c
        z7gUGJ94gENfyM1CwJA3eetnZ28wbXS0QXDp88bYEYNV2c27RICbl31KGZMHhuXQ
        z6TzBUIU2+LZxKh8OClzqXbAY/Ouxq0iINk8eqaLhtOXQ1T7SUmJ6xdI1x6TNR/N
        4JsEK7G82pFwvLhY6OpmSTDPrh5LZGPRbWji1Ul6eHdXTA==
        -----END CERTIFICATE-----
        """
}
