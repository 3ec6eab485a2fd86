using System.Text;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>
/// A state machine that stores every command. The command "throw" throws an exception, "return" returns early, and
/// "clear" empties it. The result is the number of commands. The snapshot of an empty state has no files.
/// </summary>
internal sealed class ListMachine : IStateMachine
{
    private readonly List<string> _commands = [];

    /// <summary>Creates an in-memory state machine or, with applied commands, a durable one.</summary>
    public ListMachine(IReadOnlyList<string>? commands = null, ulong appliedIndex = 0)
    {
        _commands.AddRange(commands ?? []);
        AppliedIndex = appliedIndex;
        LastIndex = appliedIndex;
    }

    /// <inheritdoc/>
    public ulong AppliedIndex { get; }

    /// <summary>Called for each command.</summary>
    public Action? OnCommand { get; set; }

    /// <summary>Called for each read.</summary>
    public Action<string>? OnRead { get; set; }

    /// <summary>The answer to each read, instead of the number of commands.</summary>
    public IDisposable? View { get; set; }

    /// <summary>Called for each installed snapshot.</summary>
    public Action? OnInstall { get; set; }

    /// <summary>Called when its state is frozen.</summary>
    public Action? OnFreeze { get; set; }

    /// <summary>Called for each written part of a snapshot.</summary>
    public Action? OnWrite { get; set; }

    /// <summary>Whether it catches disk failures while it installs a snapshot.</summary>
    public bool CatchesAtInstall { get; set; }

    /// <summary>Whether it catches disk failures while it writes a snapshot.</summary>
    public bool CatchesAtWrite { get; set; }

    /// <summary>How often a snapshot replaced its state.</summary>
    public int Installs { get; private set; }

    /// <summary>All applied commands, in order.</summary>
    public IReadOnlyList<string> Commands => _commands;

    /// <summary>The number of calls of <see cref="Apply"/>.</summary>
    public int Calls { get; private set; }

    /// <summary>The last applied index.</summary>
    public ulong LastIndex { get; private set; }

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        for (var i = 0; i < commands.Length; i++)
        {
            OnCommand?.Invoke();
            var text = Encoding.UTF8.GetString(commands[i].Payload.Span);
            if (string.Equals(text, "throw", StringComparison.Ordinal))
            {
                throw new InvalidOperationException("the command said so");
            }

            if (string.Equals(text, "return", StringComparison.Ordinal))
            {
                return i;
            }

            if (string.Equals(text, "clear", StringComparison.Ordinal))
            {
                _commands.Clear();
            }
            else
            {
                _commands.Add(text);
            }

            if (context.IsResultWanted(i))
            {
                context.SetResult(i, BitConverter.GetBytes(_commands.Count));
            }
        }

        Assert.True(context.LastIndex > LastIndex);
        LastIndex = context.LastIndex;
        Calls++;

        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        OnRead?.Invoke(Encoding.UTF8.GetString(query.Span));
        if (View is null)
        {
            context.Return(BitConverter.GetBytes(_commands.Count));
        }
        else
        {
            context.Return(View);
        }
    }

    /// <summary>The number of frozen states that are not disposed.</summary>
    public int Frozen { get; private set; }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot()
    {
        OnFreeze?.Invoke();
        Frozen++;
        return new Writer(this, [.. _commands]);
    }

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        OnInstall?.Invoke();
        Installs++;
        _commands.Clear();
        try
        {
            Load(snapshot);
        }
        catch (IOException) when (CatchesAtInstall)
        {
            // It continues with a part of the state.
        }

        LastIndex = snapshot.Meta.Last.Index;
    }

    private void Load(ISnapshotSource snapshot)
    {
        foreach (var file in snapshot.Files)
        {
            var bytes = new byte[file.LengthBytes];
            Assert.Equal(bytes.Length, snapshot.Read(file.Name, 0, bytes));
            if (bytes.Length > 0)
            {
                _commands.AddRange(Encoding.UTF8.GetString(bytes).Split('\n'));
            }
        }
    }

    private sealed class Writer(ListMachine machine, string[] commands) : ISnapshotWriter
    {
        private bool _begun;

        public bool WriteNext(ISnapshotSink sink)
        {
            machine.OnWrite?.Invoke();
            if (commands.Length == 0)
            {
                return false;
            }

            if (!_begun)
            {
                _begun = true;
                sink.BeginFile("commands");
                return true;
            }

            try
            {
                sink.Write(Encoding.UTF8.GetBytes(string.Join('\n', commands)));
            }
            catch (StorageFullException) when (machine.CatchesAtWrite)
            {
                // It continues as if everything was written.
            }

            return false;
        }

        public void Dispose() => machine.Frozen--;
    }
}
