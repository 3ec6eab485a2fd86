using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <summary>
/// Finds stores that are not what they claim to be: this one after the loss of its disk, and copies of a store.
/// </summary>
internal sealed partial class PeerTable
{
    /// <inheritdoc cref="StoreOptions.MemberList"/>
    public GroupId? MemberList { get; init; }

    /// <inheritdoc cref="StoreOptions.FoundsAlone"/>
    public bool FoundsAlone { get; init; }

    /// <inheritdoc cref="StoreOptions.YieldsToOtherClusters"/>
    public bool YieldsToOtherClusters { get; init; }

    private string? Fenced => _impostor ?? _recovery.Fenced;

    // The store has founded the list of members, or is about to, and no other member has ever connected.
    private bool IsAlone => _records.Count == 0 && _groups.Stores.All(store => store == _self.Store)
        && (FoundsAlone || _founded.Any(group => group == MemberList));

    private bool KnewAnotherDisk(Handshake other)
    {
        if (IsAlone && !other.HoldsNothing)
        {
            // The sender cannot have its data from this disk. It may mean the member that is to replace this one.
            return true;
        }

        var (store, group, proof) = other.Expected;
        if (store != _self.Store || proof == MembershipProof.Of(other, _self.Incarnation))
        {
            return false;
        }

        // A readmitted replica belongs to the history of the leader that created it, even if a peer has missed that.
        var mayBeReadmitted = !_founded.Contains(group) && group != MemberList;
        return !mayBeReadmitted && _own.ContainsKey(group) && View.MayAct(group);
    }

    // These two hellos do not come from a store that could be accepted, so the table of stores does not apply.
    private void NoteIfImpostor(Handshake other)
    {
        var isOfThisCluster = other.ClusterId == _self.ClusterId;
        if (isOfThisCluster && other.SecondProcess == _self.Boot)
        {
            GiveUp(Refusals.SecondProcess(_self.Store, other.Store));
        }
        else if (!isOfThisCluster && YieldsToOtherClusters && IsAlone && other.Acquaintance != 0)
        {
            GiveUp(Refusals.AnotherDisk(_self.Store, other));
        }
    }

    // Returns whether the handshake is refused or waits, because another process of its store is connected.
    private bool MaybeKeepOut(Handshake other, IHandshakeReply reply)
    {
        if (!_live.TryGetValue(other.Store, out var first) || first.Incarnation != other.Incarnation
            || first.Boot == other.Boot || first.OpenStream == 0)
        {
            return false;
        }

        switch (first.DecideOn(other.Boot))
        {
            case ProcessDecision.Replace:
                _disconnections.Enqueue(new Disconnection(other.Store, first.Boot, "a new process replaces it"));
                return false;
            case ProcessDecision.Stop:
                var shown = View.FencingHandshake with { SecondProcess = other.Boot };
                reply.Refuse(Refusals.SecondProcess(other.Store, _self.Store), shown);
                return true;
            default:
                if (_secondProcesses.Remove(other.Store, out var earlier))
                {
                    earlier.Reply.Refuse(Refusals.Superseded(other.Store));
                }

                _secondProcesses[other.Store] = (other, reply);
                return true;
        }
    }

    private void DecideOnSecondProcesses()
    {
        var waiting = _secondProcesses.Values.ToArray();
        _secondProcesses.Clear();
        foreach (var (hello, reply) in waiting)
        {
            Decide(hello, reply);
        }
    }

    private void GiveUp(string reason)
    {
        _impostor ??= reason;
        _view = null;
    }
}
