using System.ComponentModel;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Logging;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Stores;
using Sampan.Storage.Identity;
using Sampan.Store;

namespace Sampan.Server;

/// <summary>
/// Finds the IDs of a store that was added to a running cluster (<c>--initial-cluster-state existing</c>). The cluster
/// chose them at the addition, so the store asks the members before its first start. Later starts use the data
/// directory, unless it seems to be a copy of another member's.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class JoiningMember
{
    private readonly ServerOptions _options;
    private readonly IFileSystem _files;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <summary>Creates it for these settings.</summary>
    public JoiningMember(ServerOptions options, IFileSystem files, TimeProvider time, ILogger logger)
    {
        _options = options;
        _files = files;
        _time = time;
        _logger = logger;
    }

    /// <summary>Asks a simulated member; null for sockets.</summary>
    internal Func<ClusterMember, Task<Handshake?>>? AskAsync { get; init; }

    private IEnumerable<ClusterMember> Others => _options.Members.Where(member => member != _options.Self);

    private string Address => AddressOf(_options.Self);

    /// <summary>
    /// Returns the options to start with. Throws <see cref="ServerFailedException"/> with a message for the operator if
    /// this store cannot join. Writes nothing.
    /// </summary>
    public async Task<ServerOptions> FitAsync(CancellationToken cancellation)
    {
        await RefuseCloneAsync(cancellation).ConfigureAwait(false);
        if (_options.IsNewCluster)
        {
            return _options;
        }

        if (ReadIdentity() is { } stored)
        {
            var self = _options.Self with { Id = stored.Store.Value };
            var known = KnownMembers.Read(_files, _options.DataPath);
            await RefuseCopyAsync(stored, known).WaitAsync(cancellation).ConfigureAwait(false);
            return self == _options.Self && stored.ClusterId == _options.ClusterId
                ? _options
                : With(stored.ClusterId, self, known.Where(one => one.Id != self.Id && IsListed(one)));
        }

        return Choose(await AskAllAsync(Others).WaitAsync(cancellation).ConfigureAwait(false));
    }

    private static string AddressOf(ClusterMember member) => StoreAddress.Of(member.PeerUrl).ToString();

    private bool IsListed(ClusterMember known) =>
        Others.Select(AddressOf).Contains(AddressOf(known), StringComparer.Ordinal);

    // The clone of a machine has the same settings. This node does not listen yet, so only the original can answer.
    private async Task RefuseCloneAsync(CancellationToken cancellation)
    {
        if (KnownMembers.Read(_files, _options.DataPath).Length < 2
            || StoredStore.IdentityIn(_options.DataPath, _files) is not { } stored)
        {
            return;
        }

        var asking = AskAllAsync([_options.Self]);
        await ChangeSignal.WaitAsync(asking, TimeSpan.FromSeconds(1), _time, cancellation).ConfigureAwait(false);
        if (asking.IsCompletedSuccessfully && (await asking.ConfigureAwait(false))[0].Members?.Store == stored.Store)
        {
            throw new ServerFailedException(
                $"The member {_options.Self} already runs, so {Path.GetFullPath(_options.DataPath)} is a copy of its "
                + "data directory. A copy would corrupt the cluster, so create a second cluster from a backup.");
        }
    }

    // A copy would connect to the original cluster, and vote there in place of the original. A member that has moved
    // keeps its name and its peers, and no longer runs at its former address.
    private async Task RefuseCopyAsync(StoreIdentity stored, ClusterMember[] known)
    {
        if (known.Length < 2 || Array.Find(known, one => one.Id == stored.Store.Value) is not { } former
            || string.Equals(AddressOf(former), Address, StringComparison.Ordinal))
        {
            return;
        }

        var isRenamed = !string.Equals(former.Name, _options.Name, StringComparison.Ordinal);
        var listsPeer = known.Any(IsListed);
        string? sign = null;
        if (isRenamed && (_options.Defaults.Has(DefaultCase.RenamedMemberCopy) || !listsPeer))
        {
            sign = $"is named {_options.Name}";
        }
        else if (!listsPeer && (_options.Defaults.Has(DefaultCase.LoneMemberCopy) || Others.Any()))
        {
            sign = "lists none of the other members in --initial-cluster";
        }
        else if ((await AskAllAsync([former]).ConfigureAwait(false))[0].Members?.Store == stored.Store)
        {
            sign = "that member still runs";
        }

        if (sign is not null)
        {
            throw new ServerFailedException(
                $"The data directory {Path.GetFullPath(_options.DataPath)} belongs to the member {former}, but this "
                + $"node has the URL {ClusterMember.Text(_options.Self.PeerUrl)}, and {sign}. A copy of a member would "
                + "corrupt the original cluster, so create a second cluster from a backup. To move the member, stop "
                + "it, keep its name, and list the present members.");
        }
    }

    // Returns null if the directory has no data of a store.
    private StoreIdentity? ReadIdentity()
    {
        try
        {
            using var directory = StoreDirectory.OpenForReading(_files, Path.GetFullPath(_options.DataPath));
            return directory.Identity;
        }
        catch (StoreRefusedException exception) when (exception.Reason == StoreRefusal.NoStore)
        {
            return null;
        }
        catch (StoreRefusedException exception)
        {
            throw Unusable(exception);
        }
        catch (FileSystemException exception)
        {
            throw Unusable(exception);
        }
    }

    private ServerFailedException Unusable(Exception exception)
    {
        var text = new OperatorText(_options.Members);
        return new ServerFailedException(
            FailureTexts.OfStart(exception, text.AfterDamage, text.Of) ?? exception.Message, exception);
    }

    private async Task<(ClusterMember Member, Handshake? Members, string? Problem)[]> AskAllAsync(
        IEnumerable<ClusterMember> asked)
    {
        var question = StoreSettings.AskMembers(_options, _time, new StoreEvents(new Log(
            _logger, StoreSettings.Of(_options, new()).Watch, new OperatorText(_options.Members), _time)));
        return await Task.WhenAll(asked.Select(async member =>
        {
            if (AskAsync is not null)
            {
                return (member, await AskAsync(member).ConfigureAwait(false), "no answer");
            }

            // The question waits for the network, so each has its own thread.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            var problem = question.Ask(StoreAddress.Of(member.PeerUrl), out var members);
            return (member, members, problem);
        })).ConfigureAwait(false);
    }

    private ServerOptions Choose((ClusterMember Member, Handshake? Members, string? Problem)[] asked)
    {
        var answers = asked.Where(one => one.Members?.Contacts.Count > 0).ToArray();
        if (answers.Length == 0)
        {
            throw new ServerFailedException(
                $"No member of the cluster answers, so this node cannot join it ({Describe(asked)}). Start the "
                + "members, or correct --initial-cluster. For a new cluster, set --initial-cluster-state to new.");
        }

        if (answers.Select(one => one.Members?.ClusterId).Distinct().Count() > 1)
        {
            throw new ServerFailedException(
                $"--initial-cluster is {Text(_options.Members)}: its members belong to different clusters. Name the "
                + "members of one.");
        }

        // A member that lags may not know the newest ones.
        var members = answers.SelectMany(one => one.Members?.Contacts ?? []).ToLookup(contact => contact.Store);
        ReportUnknown(answers, [.. members.SelectMany(one => one)]);
        var found = members.Where(one => one.Any(IsHere)).ToArray();
        var self = found.FirstOrDefault(one => !one.Any(contact => contact.Incarnation.IsBound));
        if (found.Length == 0)
        {
            throw new ServerFailedException(
                $"--initial-advertise-peer-urls is {ClusterMember.Text(_options.Self.PeerUrl)}, but the cluster has no "
                + $"member with this URL. Add it first, with `sampan member add {_options.Name} "
                + $"--peer-urls={ClusterMember.Text(_options.Self.PeerUrl)}`, or correct the URL.");
        }

        if (self is null)
        {
            throw new ServerFailedException(
                $"The member {found[0].Key} at {ClusterMember.Text(_options.Self.PeerUrl)} has run before, but the "
                + $"data directory {Path.GetFullPath(_options.DataPath)} is empty. If its data is lost, run `sampan "
                + $"member replace {found[0].Key}` on another node, then start this one again. Otherwise set "
                + "--data-dir to the directory of the member.");
        }

        // Regions can still name the member that had this address before.
        var others = members.Where(one => one.Key != self.Key && !one.All(IsHere))
            .Select(one => Describe(one, answers));
        return With(
            answers[0].Members?.ClusterId ?? 0,
            _options.Self with { Id = self.Key.Value },
            others.OfType<ClusterMember>());
    }

    private bool IsHere(StoreContact contact) => string.Equals(contact.Address, Address, StringComparison.Ordinal);

    // The pods of a StatefulSet share one list, although they join one at a time. Unlisted members are learned.
    private void ReportUnknown(
        (ClusterMember Member, Handshake? Members, string? Problem)[] answers, StoreContact[] contacts)
    {
        var areComplete = Array.TrueForAll(contacts, contact => contact.Address is not null);
        var unknown = _options.Members.Where(member => member != _options.Self
            && !answers.Any(one => one.Member == member)
            && !contacts.Any(contact => string.Equals(contact.Address, AddressOf(member), StringComparison.Ordinal)));
        if (areComplete && unknown.FirstOrDefault() is { } wrong)
        {
            Log.NoMember(_logger, $"{wrong}");
        }
    }

    // The URL at which a member answered is better than the one that it reports: this node has reached it there.
    private ClusterMember? Describe(
        IGrouping<StoreId, StoreContact> member,
        (ClusterMember Member, Handshake? Members, string? Problem)[] answers)
    {
        var address = member.Select(contact => contact.Address).FirstOrDefault(one => one is not null);
        var known = answers.FirstOrDefault(one => one.Members?.Store == member.Key).Member
            ?? _options.Members.FirstOrDefault(one => string.Equals(AddressOf(one), address, StringComparison.Ordinal));
        return known is not null ? known with { Id = member.Key.Value }
            : address is null ? null
            : new ClusterMember
            {
                Name = $"{member.Key}",
                PeerUrl = new Uri($"{_options.Self.PeerUrl.Scheme}://{address}"),
                Id = member.Key.Value,
            };
    }

    private ServerOptions With(ulong cluster, ClusterMember self, IEnumerable<ClusterMember> others) =>
        _options with { JoinedClusterId = cluster, Self = self, Members = [self, .. others] };

    private static string Text(IEnumerable<ClusterMember> members) => string.Join(',', members);

    private static string Describe((ClusterMember Member, Handshake? Members, string? Problem)[] asked) =>
        asked.Length == 0
            ? "--initial-cluster names only this one"
            : string.Join("; ", asked.Select(one => $"{one.Member}: {one.Problem ?? "it has no data yet"}"));
}
