using System.ComponentModel;
using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.Server.Options;

namespace Sampan.Server;

/// <summary>The former name of <see cref="MemberStart"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class JoiningMember(ServerOptions options, IFileSystem files, TimeProvider time, ILogger logger)
{
    /// <inheritdoc cref="MemberStart.FitAsync"/>
    public Task<ServerOptions> FitAsync(CancellationToken cancellation) =>
        new MemberStart(options, files, time, logger).FitAsync(cancellation);
}
