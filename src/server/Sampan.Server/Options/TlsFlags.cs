namespace Sampan.Server.Options;

/// <summary>The settings for TLS. They have etcd's names and meanings.</summary>
internal static class TlsFlags
{
    /// <summary>All of them.</summary>
    public static IReadOnlyList<Setting> All { get; } =
    [
        Text("cert-file", "Server certificate for client connections, in PEM format, with its intermediates."),
        Text("key-file", "Private key of cert-file, PEM."),
        Switch("client-cert-auth", "Uses the name in a client's certificate as its user; needs trusted-ca-file."),
        Text("trusted-ca-file", "CA certificates that verify clients, in PEM format. Clients then need a certificate."),
        List("client-cert-allowed-cn", "Allowed common names of clients, separated by commas."),
        List("client-cert-allowed-hostname", "Allowed host names in clients' certificates, separated by commas."),
        Text("client-crl-file", "Revoked certificates of clients, PEM or DER."),
        Switch("auto-tls", "Creates a self-signed server certificate if cert-file is not given."),
        Text("peer-cert-file", "Certificate for connections between members, in PEM format, with its intermediates."),
        Text("peer-key-file", "Private key of peer-cert-file, PEM."),
        Text("peer-client-cert-file", "Certificate for connecting to members; peer-cert-file by default."),
        Text("peer-client-key-file", "Private key of peer-client-cert-file, PEM."),
        Switch("peer-client-cert-auth", "Set it to false to run with users, but without certificates for members."),
        Text("peer-trusted-ca-file", "CA certificates that verify members, in PEM format."),
        List("peer-cert-allowed-cn", "Common names of members, separated by commas; replaces the check of hosts."),
        List("peer-cert-allowed-hostname", "Allowed host names in members' certificates, instead of their own hosts."),
        Text("peer-crl-file", "Revoked certificates of members, PEM or DER."),
        Switch("peer-auto-tls", "Encrypt connections between members without checking certificates."),
        new()
        {
            Name = "self-signed-cert-validity", Default = "1",
            Help = "Years for which the certificates of auto-tls and peer-auto-tls are valid.",
        },
        List("cipher-suites", "Allowed cipher suites of TLS 1.2, separated by commas."),
        new() { Name = "tls-min-version", Default = "TLS1.2", Help = "Lowest version: TLS1.2 or TLS1.3." },
        Text("tls-max-version", "Highest version: TLS1.2 or TLS1.3; the highest one by default."),
    ];

    private static Setting Text(string name, string help) => new() { Name = name, Default = string.Empty, Help = help };

    private static Setting List(string name, string help) => Text(name, help) with { IsList = true };

    private static Setting Switch(string name, string help) =>
        new() { Name = name, Default = "false", Help = help, IsSwitch = true };
}
