using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;

namespace Sampan.MultiRaft.Peers;

/// <summary>
/// The last accepted incarnation of another store, its process run, and the facts that it sent. Those facts are durable
/// there, so they survive a restart, but not the loss of its data directory.
/// </summary>
internal sealed class LivePeer
{
    private const int RivalsMax = 16;

    private readonly Incarnation _self;
    private readonly IReadOnlyList<CommandNames> _ownCommands;

    // As it told last; empty if it never did.
    private IReadOnlyList<CommandNames> _commands = [];

    // Other processes of the store, and the value of _answeredTicks when each of them first connected.
    private readonly Dictionary<BootId, int> _rivals = [];
    private int _answeredTicks;
    private int _silentTicks;
    private bool _hasAnswered;

    /// <summary>A store whose handshake was accepted by this one.</summary>
    public LivePeer(Handshake own, Handshake accepted)
    {
        _ownCommands = own.Commands;
        _self = own.Incarnation;
        Incarnation = accepted.Incarnation;
        Begin(accepted);
    }

    /// <summary>Its process run.</summary>
    public BootId Boot { get; private set; }

    /// <summary>Its incarnation.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>Whether it has recorded this store's incarnation.</summary>
    public bool HasRecordedUs { get; private set; }

    /// <summary>Whether it has proved that it knows this store's incarnation, as members do.</summary>
    public bool KnowsUs { get; private set; }

    /// <summary>The address that it reported last, if any.</summary>
    public string? Address { get; private set; }

    /// <summary>The commands of this store's program that it does not know, as it told last.</summary>
    public IReadOnlyList<CommandNames> UnknownCommands { get; private set; } = [];

    /// <summary>The commands that it told last; empty if they equal those of this store's program.</summary>
    public IReadOnlyList<CommandNames> OtherCommands { get; private set; } = [];

    /// <summary>The number of its newest connection that delivered a message; 0 before the first one.</summary>
    public ulong Stream { get; set; }

    /// <summary>The number of the open connection to it; 0 if there is none.</summary>
    public ulong OpenStream { get; set; }

    /// <summary>Records another accepted handshake of the same incarnation, possibly of a new process run.</summary>
    public void Begin(Handshake accepted)
    {
        if (accepted.Boot != Boot)
        {
            Stream = 0;
            OpenStream = 0;
            _rivals.Clear();
        }

        Boot = accepted.Boot;
        Learn(accepted);
    }

    /// <summary>
    /// Stores the facts that it sent. They only become true, so a late message does not undo them. But the store may
    /// have recorded another incarnation of this store in the meantime.
    /// </summary>
    public void Learn(Handshake facts)
    {
        _hasAnswered = true;
        _silentTicks = 0;
        HasRecordedUs = facts.RecordedReceiver.IsBound ? facts.RecordedReceiver == _self : HasRecordedUs;
        Address = facts.Address ?? Address;
        if (facts.Commands.Count > 0 && !CommandCheck.AreEqual(facts.Commands, _commands))
        {
            _commands = facts.Commands;
            UnknownCommands = CommandCheck.Missing(_ownCommands, _commands);
            OtherCommands = CommandCheck.AreEqual(_ownCommands, _commands) ? [] : _commands;
        }

        KnowsUs |= facts.RecordedReceiver == _self || MembershipProof.IsShown(facts, _self);
    }

    /// <summary>Counts an election timeout. A running store sends its facts once in each.</summary>
    public void Tick()
    {
        _answeredTicks += _hasAnswered ? 1 : 0;
        _silentTicks += _hasAnswered ? 0 : 1;
        _hasAnswered = false;
    }

    /// <summary>Decides about another process with this incarnation, while this one is connected.</summary>
    public ProcessDecision DecideOn(BootId process)
    {
        if (_rivals.Count > RivalsMax)
        {
            _rivals.Clear();
        }

        _rivals.TryAdd(process, _answeredTicks);
        return PeerRules.ForSecondProcess(_silentTicks, _answeredTicks - _rivals[process]);
    }

    /// <summary>The store lost its data directory, and its records with it.</summary>
    public void Forgets() => HasRecordedUs = false;
}
