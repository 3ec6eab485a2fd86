using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Users;
using Sampan.Model;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Users;

/// <summary>
/// Sets up the users of the setting <c>users-dir</c>. Any member does this until authentication is enabled. After that,
/// only the leader does, so that members with different files do not undo each other's changes.
/// </summary>
internal sealed class UsersPart(MemberCore member, EtcdPart etcd) : ServerPart, IDisposable
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2);

    private IReadOnlyList<(string Name, string Password)> _passwords = [];
    private IReadOnlyList<ServiceRights> _grants = [];
    private UserSetup? _setup;
    private string? _mistake;

    private string Folder => member.Options.UsersPath;

    /// <summary>Refuses a first start with wrong files. All members share the files, so a restart must work.</summary>
    public override void Listen(ClientPortTls? tls)
    {
        if (Read() is { } mistake && StoredStore.ReadIdentity(member.Options.DataPath, member.Files) is null)
        {
            throw new ServerFailedException($"--users-dir is '{Folder}': {mistake}.");
        }
    }

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs() => [StoreJob.Every(_interval, "set up users", StepAsync)];

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems() => _mistake is null ? [] :
    [
        new(
            "users_unusable", Severity.Warning, member.Options.Name,
            $"Member {member.Options.Name} cannot use the files of users-dir, so it does not apply their changes.",
            "Correct the files. The log of the member names the mistake."),
    ];

    /// <inheritdoc/>
    public void Dispose() => _setup?.Dispose();

    private async Task StepAsync(CancellationToken stopping)
    {
        var (users, mistake) = (etcd.Observers.Users, Read());
        if (mistake is not null && !string.Equals(mistake, _mistake, StringComparison.Ordinal))
        {
            Log.UserFilesRefused(member.Logger, Folder, mistake);
        }

        _mistake = mistake;
        var leads = member.Host.StatusOf(EtcdGroup.Id) is { } status && status.Leader == status.Replica
            && status.Leader != ReplicaId.None;
        if (mistake is not null || !(leads || users.IsAwaited))
        {
            return;
        }

        // A member that has just started may only lack the entries that have enabled the users.
        await etcd.CatchUpAsync(stopping).ConfigureAwait(false);
        if (!leads && !users.IsAwaited)
        {
            return;
        }

        _setup ??= new UserSetup(users, member.CreateEtcdClient(), etcd.Audit);
        foreach (var (name, password) in _passwords)
        {
            await _setup.SetPasswordAsync(name, password, stopping).ConfigureAwait(false);
        }

        foreach (var rights in _grants)
        {
            // The summary precedes the role, so that no service starts with the role but without the summary.
            var granted = users.Stored.Roles.GetValueOrDefault(rights.Role)?.Permissions ?? [];
            var isComplete = !rights.ListMissing(granted).Any();
            if (isComplete || await etcd.Claims.TryRecordEarlierJobsAsync(rights.Root, stopping).ConfigureAwait(false))
            {
                await _setup.GrantAsync(rights.User, rights.Role, rights.ListMissing, stopping).ConfigureAwait(false);
            }
        }

        await etcd.Claims.GrantEarlierAsync(stopping).ConfigureAwait(false);
        await _setup.EnableAsync(stopping).ConfigureAwait(false);
    }

    // Returns why the files are wrong, or null.
    private string? Read()
    {
        try
        {
            _passwords = UserFiles.ReadPasswords(Folder);
            _grants = UserFiles.ReadGrants(Folder, _passwords.Select(user => user.Name));

            // As in etcd, a user that was added without a password never gets one.
            var stored = etcd.Observers.Users.Current.Users;
            return _passwords.FirstOrDefault(user => stored.GetValueOrDefault(user.Name)?.PasswordHash.IsEmpty == true)
                is ({ } name, _) ? $"the user {PlainText.Name(name)} was added with --no-password" : null;
        }
        catch (InvalidDataException wrong)
        {
            return wrong.Message.TrimEnd('.');
        }
    }
}
