using System.Text;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Users;
using Sampan.Queue.Kafka;

namespace Sampan.Server.Queue;

/// <summary>Gives Kafka clients the rights of etcd's users. Any thread.</summary>
/// <param name="users">The users, as this member has them.</param>
/// <param name="logins">Checks passwords.</param>
/// <param name="catchUp">Makes a linearizable read of etcd's group.</param>
internal sealed class KafkaUsers(UserDirectory users, GrpcUsers logins, Func<CancellationToken, Task> catchUp)
{
    // A member that has just started or joined may not have applied the entry that enabled the users.
    private readonly TaskCompletionSource _caughtUp = new();

    /// <summary>Creates the caller of a connection.</summary>
    /// <param name="address">The address of the client, for the log.</param>
    /// <param name="certificateName">The user of the client's certificate, or null.</param>
    public IKafkaCaller CreateCaller(string address, string? certificateName) =>
        new ConnectionUser(this, address, certificateName);

    /// <summary>Returns the same kind of request, with its deletions and denials in the audit log.</summary>
    public KafkaApi Audit(KafkaApi api) =>
        api with { AnswerAsync = (call, cancellation) => AnswerAsync(api, call, cancellation) };

    /// <summary>Returns the rights of a user, for one request.</summary>
    public static KafkaRights RightsOf(AuthUser user) => user.IsRoot
        ? KafkaRights.All
        : new((key, isWrite) => (isWrite ? user.Writes : user.Reads).Covers(KeyRange.Of(Encoding.UTF8.GetBytes(key))));

    // The metrics have one name for all requests of administrators.
    private static string NameOf(short key) => key switch
    {
        19 => "CreateTopics",
        20 => "DeleteTopics",
        21 => "DeleteRecords",
        33 or 44 => "AlterConfigs",
        37 => "CreatePartitions",
        42 => "DeleteGroups",
        47 => "OffsetDelete",
        _ => KafkaMetrics.NameOf(key),
    };

    private async Task AnswerAsync(KafkaApi api, KafkaCall call, CancellationToken cancellation)
    {
        // Without users, a client can log in with any name.
        var user = users.Current.IsEnabled ? call.User : null;
        call.OnAudit = (kind, subject, isFrequent) =>
            logins.Audit.Requested(user, call.ClientHost, kind, subject, isFrequent);
        await api.AnswerAsync(call, cancellation).ConfigureAwait(false);
        if (call.Response.FirstError is KafkaError.TopicAuthorizationFailed or KafkaError.GroupAuthorizationFailed
            or KafkaError.ClusterAuthorizationFailed)
        {
            var subject = PlainText.Name(call.Rights.Denied ?? "the cluster");
            logins.Audit.Denied(user, call.ClientHost, $"{NameOf(api.Key)} for {subject}");
        }
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        await catchUp(cancellation).ConfigureAwait(false);
        _caughtUp.TrySetResult();
    }

    private KafkaRights? RightsOf(Caller? caller)
    {
        if (!_caughtUp.Task.IsCompleted)
        {
            return null;
        }

        var state = users.Current;
        return !state.IsEnabled ? KafkaRights.All
            : caller is not { } known || state.Find(known) is not { } user ? null
            : RightsOf(user);
    }

    private async Task<(bool IsAccepted, Caller? Caller)> CheckAsync(
        string name, string password, string address, CancellationToken cancellation)
    {
        // Clients can get their passwords before the users are enabled. They must connect again after that.
        if (!users.Current.IsEnabled)
        {
            return (true, null);
        }

        return await logins.FindAsync(name, password, address, cancellation).ConfigureAwait(false) is { } user
            ? (true, new Caller(user.Name, user.CredentialRevision))
            : (false, null);
    }

    private sealed class ConnectionUser(KafkaUsers users, string address, string? certificateName) : IKafkaCaller
    {
        // Guards the two fields below. No other lock is taken while it is held.
        private readonly Lock _gate = new();
        private Caller? _caller = certificateName is null ? null : new Caller(certificateName, Caller.ByCertificate);
        private string _user = certificateName ?? string.Empty;

        public string User
        {
            get
            {
                lock (_gate)
                {
                    return _user;
                }
            }
        }

        public Task WaitForUsersAsync(CancellationToken cancellation) =>
            users._caughtUp.Task.IsCompleted ? Task.CompletedTask : users.CatchUpAsync(cancellation);

        public KafkaRights? FindRights()
        {
            lock (_gate)
            {
                return users.RightsOf(_caller);
            }
        }

        public async Task<bool> LogInAsync(string name, string password, CancellationToken cancellation)
        {
            var (isAccepted, caller) = await users.CheckAsync(name, password, address, cancellation)
                .ConfigureAwait(false);
            lock (_gate)
            {
                (_caller, _user) = (caller, name);
            }

            return isAccepted;
        }
    }
}
