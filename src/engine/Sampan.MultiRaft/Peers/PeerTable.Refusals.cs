using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <summary>Chooses the reason that a refused store is told.</summary>
internal sealed partial class PeerTable
{
    private string? RefusalOf(Handshake other) => other switch
    {
        _ when other.ClusterId != _self.ClusterId => Refusals.Cluster(other),
        _ when !HasCommonProtocol(other) => Refusals.Protocol(_self, other),
        { Store.Value: 0 } or { Incarnation.IsBound: false } => Refusals.NotAMember(_self),
        _ when other.Store == _self.Store => Refusals.OwnId(_self, other),
        _ => FencingRefusalOf(other),
    };

    private string? RefusalOf(PeerDecision decision, StoreId store, Incarnation came) => decision switch
    {
        PeerDecision.Lost when KnownOf(store) == PeerKnowledge.Committed => Refusals.OtherIncarnation(store, came),
        PeerDecision.Lost => Refusals.NotTheRecorded(store, came, HasCommittedMember),
        PeerDecision.GiveUp => _impostor,
        PeerDecision.Unknown => Refusals.Unknown(store),
        PeerDecision.Record when !_records.ContainsKey(store) && _records.Count >= StoresMax =>
            Refusals.TooMany(_self.Store, store, StoresMax),
        _ => null,
    };
}
