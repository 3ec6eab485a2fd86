using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Logging;
using Sampan.Server.Options;
using Sampan.Server.Stores;

namespace Sampan.Server.Members;

/// <summary>
/// Finds the IDs of a store that was added to a running cluster (<c>--initial-cluster-state existing</c>). The cluster
/// chose them at the addition, so the store asks the members before its first start.
/// </summary>
/// <param name="options">The settings.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
/// <param name="askAsync">Asks a simulated member; null for sockets.</param>
internal sealed class ClusterJoin(
    ServerOptions options, TimeProvider time, ILogger logger, Func<ClusterMember, Task<Handshake?>>? askAsync)
{
    private string Address => AddressOf(options.Self);

    /// <summary>Returns the options to start with, or throws <see cref="ServerFailedException"/>.</summary>
    public async Task<ServerOptions> JoinAsync(CancellationToken cancellation)
    {
        var others = options.Members.Where(member => member != options.Self);
        return Choose(await AskAllAsync(others).WaitAsync(cancellation).ConfigureAwait(false));
    }

    private static string AddressOf(ClusterMember member) => StoreAddress.Of(member.PeerUrl).ToString();

    private async Task<(ClusterMember Member, Handshake? Members, string? Problem)[]> AskAllAsync(
        IEnumerable<ClusterMember> asked)
    {
        var question = StoreSettings.AskMembers(options, time, new StoreEvents(new Log(
            logger, StoreSettings.Of(options, new()).Watch, new OperatorText(options.Members), time)));
        return await Task.WhenAll(asked.Select(async member =>
        {
            if (askAsync is not null)
            {
                return (member, await askAsync(member).ConfigureAwait(false), "no answer");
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
                $"--initial-cluster is {Text(options.Members)}: its members belong to different clusters. Name the "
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
                $"--initial-advertise-peer-urls is {ClusterMember.Text(options.Self.PeerUrl)}, but the cluster has no "
                + $"member with this URL. Add it first, with `sampan member add {options.Name} "
                + $"--peer-urls={ClusterMember.Text(options.Self.PeerUrl)}`, or correct the URL.");
        }

        if (self is null)
        {
            throw new ServerFailedException(
                $"The member {found[0].Key} at {ClusterMember.Text(options.Self.PeerUrl)} has run before, but the "
                + $"data directory {Path.GetFullPath(options.DataPath)} is empty. If its data is lost, run `sampan "
                + $"member replace {found[0].Key}` on another node, then start this one again. Otherwise set "
                + "--data-dir to the directory of the member.");
        }

        // Regions can still name the member that had this address before.
        var others = members.Where(one => one.Key != self.Key && !one.All(IsHere))
            .Select(one => Describe(one, answers));
        var joined = options.Self with { Id = self.Key.Value };
        return options with
        {
            JoinedClusterId = answers[0].Members?.ClusterId ?? 0,
            Self = joined,
            Members = [joined, .. others.OfType<ClusterMember>()],
        };
    }

    private bool IsHere(StoreContact contact) => string.Equals(contact.Address, Address, StringComparison.Ordinal);

    // The pods of a StatefulSet share one list, although they join one at a time. Unlisted members are learned.
    private void ReportUnknown(
        (ClusterMember Member, Handshake? Members, string? Problem)[] answers, StoreContact[] contacts)
    {
        var areComplete = Array.TrueForAll(contacts, contact => contact.Address is not null);
        var unknown = options.Members.Where(member => member != options.Self
            && !answers.Any(one => one.Member == member)
            && !contacts.Any(contact => string.Equals(contact.Address, AddressOf(member), StringComparison.Ordinal)));
        if (areComplete && unknown.FirstOrDefault() is { } wrong)
        {
            Log.NoMember(logger, $"{wrong}");
        }
    }

    // The URL at which a member answered is better than the one that it reports: this node has reached it there.
    private ClusterMember? Describe(
        IGrouping<StoreId, StoreContact> member,
        (ClusterMember Member, Handshake? Members, string? Problem)[] answers)
    {
        var address = member.Select(contact => contact.Address).FirstOrDefault(one => one is not null);
        var known = answers.FirstOrDefault(one => one.Members?.Store == member.Key).Member
            ?? options.Members.FirstOrDefault(one => string.Equals(AddressOf(one), address, StringComparison.Ordinal));
        return known is not null ? known with { Id = member.Key.Value }
            : address is null ? null
            : new ClusterMember
            {
                Name = $"{member.Key}",
                PeerUrl = new Uri($"{options.Self.PeerUrl.Scheme}://{address}"),
                Id = member.Key.Value,
            };
    }

    private static string Text(IEnumerable<ClusterMember> members) => string.Join(',', members);

    private static string Describe((ClusterMember Member, Handshake? Members, string? Problem)[] asked) =>
        asked.Length == 0
            ? "--initial-cluster names only this one"
            : string.Join("; ", asked.Select(one => $"{one.Member}: {one.Problem ?? "it has no data yet"}"));
}
