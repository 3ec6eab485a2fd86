using Sampan.Composition;
using Sampan.Grpc;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Parts;

namespace Sampan.Server.Stores;

/// <summary>Watches the certificates of the ports, and reports when they expire.</summary>
internal sealed class CertificatePart(MemberCore member) : ServerPart
{
    private CertificateWarnings _warnings = new(clients: null, members: null, member.Time, member.Logger);

    /// <inheritdoc/>
    public override void Listen(ClientPortTls? tls) => _warnings = new(
        tls?.Certificates, (member.Host.Transport as SocketNetwork)?.Sockets.Certificates, member.Time, member.Logger);

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs() =>
        [StoreJob.Every(CertificateWarnings.Interval, "watch certificates", _warnings.CheckAsync)];

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems() => _warnings.FindProblems(member.Options.Name);

    /// <inheritdoc/>
    public override Task WriteMetricsAsync(MetricsText text, CancellationToken cancellation)
    {
        const string Name = "sampan_certificate_expiry_timestamp_seconds";
        text.Family(Name, "When the certificate of this member or one of its CAs expires.", "gauge");
        foreach (var (whose, end) in _warnings.Ends)
        {
            text.Sample(Name, end.ToUnixTimeSeconds(), ("for", whose));
        }

        return Task.CompletedTask;
    }
}
