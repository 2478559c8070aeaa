import Configuration
import Testing

@Test(
    arguments: [
        ("http://host:4318", "http://host:4318"), ("HTTPS://host", "https://host:443"),
        ("http://host/", "http://host:80"), ("http://host:1/a/b/", "http://host:1/a/b"),
        ("http://[::1]:4318", "http://[::1]:4318"), ("http://[::1]", "http://[::1]:80"),
        ("host:4318", nil), ("http://", nil), ("http://:1", nil), ("http://host:", nil),
        ("http://host:0", nil), ("http://host:65536", nil), ("http://host:x", nil),
        ("http://user@host", nil), ("http://host/?a", nil), ("http://host/#a", nil),
        ("http://h ost", nil), ("http://host\r\nX: y", nil), ("http://[::1", nil), ("ftp://h", nil),
        ("http://::1", nil),
    ] as [(String, String?)])
func `an address is a URL with a host, and perhaps a port and a path`(
    _ text: String, _ address: String?
) {
    #expect(HTTPAddress(text)?.description == address)
}
