namespace Sampan.Analyzers;

/// <summary>
/// The errors, which docs/develop/analyzer.md explains. The arguments of a message are the command or read, what it
/// does, and the line that does it, unless the error is reported in that line.
/// </summary>
internal static class Rules
{
    public static readonly DiagnosticDescriptor Clock = Error(
        "SAMPAN001",
        "A command reads a clock",
        "{0} reads a clock with {1}{2}, so each store would get a different time. Use context.Time, and pass it to "
        + "the code that needs it.");

    public static readonly DiagnosticDescriptor Randomness = Error(
        "SAMPAN002",
        "A command creates a random value",
        "{0} creates a random value with {1}{2}, so each store would get a different one. Create the value before "
        + "you propose the command, and make it a property of the command. For an ID, you can also use "
        + "context.Position.Index.");

    public static readonly DiagnosticDescriptor LateRefusal = Error(
        "SAMPAN003",
        "A command refuses after it has changed the state",
        "{0} can throw a CommandException{2} after it has changed the state in {1}, and that change would stay. "
        + "Check all conditions before the first change.");

    public static readonly DiagnosticDescriptor ChangeInRead = Error(
        "SAMPAN004",
        "A read changes the state",
        "{0} changes the state with {1}{2}, but only on the store that runs it. Make the change in a command, or "
        + "change a copy. If the member is only a cache, mark it with [JsonIgnore].");

    public static readonly DiagnosticDescriptor Escape = Error(
        "SAMPAN005",
        "A read keeps an object of the state",
        "{0} keeps an object of the state in {1}{2}, and commands would change that object while other code uses "
        + "it. Return the object instead, so that Sampan copies it.");

    public static readonly DiagnosticDescriptor FieldBesideDatabase = Error(
        "SAMPAN006",
        "A command keeps data outside of its database",
        "{0} changes {1}{2}, which is not in the database, so a restart would lose the change, and a refusal would not "
        + "undo it. Store the value in the database. If no result depends on the member, mark it with [JsonIgnore].");

    private static DiagnosticDescriptor Error(string id, string title, string message) =>
        new(id, title, message, "Sampan", DiagnosticSeverity.Error, isEnabledByDefault: true);
}
