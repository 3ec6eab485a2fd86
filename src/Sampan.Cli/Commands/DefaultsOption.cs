using System.CommandLine;
using Sampan.Base;
using Sampan.Server.Options;

namespace Sampan.Cli.Commands;

/// <summary><c>--defaults</c>, which turns on the safe switches of a command.</summary>
internal sealed class DefaultsOption : Option<string?>
{
    private const string Variable = $"{Settings.Prefix}DEFAULTS";

    /// <summary>Creates it for a command.</summary>
    /// <param name="effect">What the command does with the defaults of that release.</param>
    /// <param name="release">The release that changed the command; by default 0.3.</param>
    public DefaultsOption(string effect, ReleaseDefaults? release = null)
        : base("--defaults")
    {
        var since = release ?? ReleaseDefaults.Release03;
        Description = $"The release whose defaults apply; also {Variable}. {since} {effect}.";
        HelpName = "release";
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(Variable)?.Trim().Trim('"', '\'');
        Validators.Add(parsed =>
        {
            if (parsed.GetValueOrDefault<string?>() is { } text && !ReleaseDefaults.IsValid(text))
            {
                parsed.AddError($"{(parsed.Implicit ? Variable : Name)} is '{PlainText.Name(text)}'; it must be "
                    + $"{ReleaseDefaults.Allowed}.");
            }
        });
    }

    /// <summary>Returns the value of a switch that is on by default if the selected defaults have its case.</summary>
    public bool ValueOf(Option<bool> option, DefaultCase defaultCase, ParseResult parsed) =>
        parsed.GetResult(option) is { Implicit: false } ? parsed.GetValue(option) : Has(defaultCase, parsed);

    /// <summary>Whether the command line selects defaults that have a case.</summary>
    public bool Has(DefaultCase defaultCase, ParseResult parsed)
    {
        var release = parsed.GetValue(this);
        return ReleaseDefaults.Of(release).Has(defaultCase);
    }
}
