using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd.Runtime.Maintenance;

/// <summary>Commands of the store itself.</summary>
internal static class OwnCommands
{
    // While authentication is enabled, they need a user too, and this one always exists then.
    private static readonly Caller _caller = new(AuthState.Root, Caller.ByCertificate);

    /// <summary>Proposes a command. Returns the error of the state machine, if any.</summary>
    public static async Task<EtcdError> ProposeAsync(IRaftGroup group, byte[] command, CancellationToken cancellation)
    {
        var applied = await group.ProposeAsync(command, cancellation).ConfigureAwait(false);
        var error = EtcdCodec.Decode(applied.Result, out _);
        if (error == EtcdError.UserNameEmpty)
        {
            applied = await group.ProposeAsync(_caller.Wrap((byte)EtcdCommandKind.ByCaller, command), cancellation)
                .ConfigureAwait(false);
            error = EtcdCodec.Decode(applied.Result, out _);
        }

        return error;
    }
}
