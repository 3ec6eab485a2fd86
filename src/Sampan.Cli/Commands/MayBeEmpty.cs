using System.CommandLine;

namespace Sampan.Cli.Commands;

/// <summary>An argument whose text may be empty, which is refused for all others.</summary>
internal sealed class MayBeEmpty(string name) : Argument<string?>(name);
