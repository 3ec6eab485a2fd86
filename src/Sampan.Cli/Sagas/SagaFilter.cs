using System.CommandLine;
using Sampan.Operations.Sagas;
using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary>The options that select many open sagas, both for the list and for the commands.</summary>
internal sealed class SagaFilter
{
    private const string Waiting = "waiting", Failing = "failing";

    private readonly Option<string?> _state = new("--state")
    {
        Description = "Selects the open sagas in this state: running, undoing, waiting (for a signal) or failing "
            + "(with an alarm).",
        HelpName = "state",
        Recursive = true,
    };

    /// <summary>The name of the sagas.</summary>
    public Option<string?> Name { get; } = new("--name")
    {
        Description = "Selects the open sagas with this name, instead of one ID.",
        HelpName = "name",
        Recursive = true,
    };

    /// <summary>Their current step or undo.</summary>
    public Option<string?> Step { get; } = new("--step")
    {
        Description = "Selects the open sagas at this step, such as pay or pay.undo.",
        HelpName = "step",
        Recursive = true,
    };

    /// <summary>Adds the options to a command and its subcommands.</summary>
    public void AddTo(Command command)
    {
        _state.AcceptOnlyFromAmong("running", "undoing", Waiting, Failing);
        command.Add(Name);
        command.Add(_state);
        command.Add(Step);
    }

    /// <summary>Returns whether any of the options was given.</summary>
    public bool IsUsed(ParseResult parsed) =>
        (parsed.GetValue(Name) ?? parsed.GetValue(_state) ?? parsed.GetValue(Step)) is not null;

    /// <summary>Returns what is wrong with the options, or null.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="words">The arguments that name one saga.</param>
    /// <param name="required">The options that the command needs.</param>
    public string? FindMistake(ParseResult parsed, string[] words, params Option<string?>[] required) =>
        words.Length > 0
            ? $"'{PlainText.Name(string.Join(' ', words))}' cannot be combined with --name, --state or --step. "
                + "Write either the arguments or the options."
        : Array.Find(required, option => parsed.GetValue(option) is null) is { } missing
            ? $"{missing.Name} is missing; this command needs it to select several sagas."
        : parsed.GetValue(Name) is { } name && !SagaKeys.IsName(name)
            ? $"--name is '{PlainText.Name(name)}'; {SagaKeys.NameRule}."
        : null;

    /// <summary>Returns the selected sagas.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<StoredSaga>> ReadAsync(
        ParseResult parsed, SagaReader reader, CancellationToken cancellation)
    {
        var (state, step) = (parsed.GetValue(_state), parsed.GetValue(Step));
        var names = parsed.GetValue(Name) is { } name
            ? [name]
            : await reader.ReadNamesAsync(cancellation);
        var selection = state is Failing ? SagaSelection.Failing : SagaSelection.Open;
        List<StoredSaga> sagas = [];
        foreach (var one in names)
        {
            var all = reader.ListAsync(await reader.OpenAsync(one, cancellation), selection, cancellation);
            sagas.AddRange(await all.Where(IsSelected).ToListAsync(cancellation));
        }

        return [.. StoredSaga.Sort(sagas)];

        bool IsSelected(StoredSaga saga) => saga.Open is { } open && SagaKeys.IsId(saga.Id)
            && (step is null || string.Equals(open.Call, step, StringComparison.Ordinal))
            && (state is null || saga.IsIn(state));
    }
}
