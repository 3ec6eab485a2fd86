using System.Text;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Sessions;

/// <summary>
/// Checks requests from outside the process before they reach a group. A command that cannot be read would stop the
/// group on all stores.
/// </summary>
internal static class RequestCheck
{
    /// <summary>
    /// Returns the name of a command, known or not; empty if it has none that this version of Sampan can read, and null
    /// if it opens a session, checks or chooses the state, or is a fence, which needs no name.
    /// </summary>
    public static string? NameOf<TState>(CommandSet<TState> commands, ReadOnlySpan<byte> command)
        where TState : class, new()
    {
        if (RequestFormat.IsOpen(command) || RequestFormat.ReadCheck(command) is not null
            || RequestFormat.ReadChoice(command) is not null || RequestFormat.IsFence(command))
        {
            return null;
        }

        if (RequestFormat.IsExpansion(command))
        {
            return RequestFormat.ExpansionName;
        }

        command = RequestFormat.WithoutId(command);
        var part = RequestFormat.TryReadCommand(command, out _) ? RequestFormat.NamedPartOf(command) : default;
        return RequestFormat.TryReadName(ref part, out var name)
            ? commands.Find(name, isCommand: true)?.Text ?? Encoding.UTF8.GetString(name)
            : string.Empty;
    }

    /// <summary>Returns why a request must be refused; null if it can be read.</summary>
    public static RaftException? ObjectionTo<TState>(
        CommandSet<TState> commands, ReadOnlySpan<byte> request, bool isCommand, bool takesIds = false)
        where TState : class, new()
    {
        if (isCommand ? RequestFormat.IsOpen(request) : RequestFormat.TryReadResultQuery(request, out _))
        {
            return null;
        }

        if (isCommand && RequestFormat.IsFence(request))
        {
            return null;
        }

        var isKnown = isCommand
            ? RequestFormat.TryReadCommand(takesIds ? RequestFormat.WithoutId(request) : request, out _)
            : request.Length > 0 && request[0] == RequestFormat.Query;
        var part = !isKnown ? default : isCommand ? RequestFormat.NamedPartOf(request) : request[1..];
        if (!RequestFormat.TryReadName(ref part, out var name))
        {
            return Refuse(
                RaftErrorCode.InvalidRequest,
                "The request has an unknown format: the caller and the store have different versions of Sampan.");
        }

        var text = $"{(isCommand ? "command" : "query")} \"{Encoding.UTF8.GetString(name)}\"";
        if (commands.Find(name, isCommand) is not { } type)
        {
            return Refuse(
                isCommand ? RaftErrorCode.UnknownCommand : RaftErrorCode.InvalidRequest,
                $"The store has no {text} for {typeof(TState).Name}. Start all stores with the version that has it.");
        }

        try
        {
            var read = type.Read(part);
            var objection = isCommand ? commands.ObjectionTo(read as IStateCommand<TState>, type)
                : read is null ? $"The JSON of the {text} is null."
                : null;
            return objection is null ? null : Refuse(RaftErrorCode.InvalidRequest, objection);
        }
        catch (Exception exception)
        {
            return Refuse(RaftErrorCode.InvalidRequest, $"The store cannot read the {text}: {exception.Message}");
        }
    }

    private static RaftException Refuse(RaftErrorCode code, string reason) =>
        new(code, RequestOutcome.NotApplied, reason);
}
