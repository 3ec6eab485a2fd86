using System.CommandLine;
using Sampan.Base;
using Sampan.Server.Options;

namespace Sampan.Cli.Commands;

/// <summary><c>--defaults</c>, which turns on the safe switches of a command.</summary>
internal sealed class DefaultsOption : Option<string?>
{
    private const string Variable = $"{Settings.Prefix}DEFAULTS";

    private string? _fileProblem;

    /// <summary>Creates it for a command.</summary>
    /// <param name="effect">What the command does with the defaults of that release.</param>
    /// <param name="release">The release that changed the command; by default 0.3.</param>
    public DefaultsOption(string effect, ReleaseDefaults? release = null)
        : base("--defaults")
    {
        var since = release ?? ReleaseDefaults.Release03;
        Description = $"The release whose defaults apply; also {Variable}. {since} {effect}.";
        HelpName = "release";
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(Variable)?.Trim().Trim('"', '\'')
            is { Length: > 0 } text ? text : ReadFile();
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
        if (_fileProblem is not null)
        {
            parsed.InvocationConfiguration.Error.WriteLine($"Warning: the defaults of 0.2 apply. {_fileProblem}");
            _fileProblem = null;
        }

        return ReleaseDefaults.Of(release).Has(defaultCase);
    }

    // A command on a member's machine follows that member.
    private string? ReadFile()
    {
        var path = Environment.GetEnvironmentVariable(Settings.FileVariable);
        var none = new Dictionary<string, string>(StringComparer.Ordinal);
        try
        {
            return Settings.Gather(none, none, path)["defaults"];
        }
        catch (SettingException exception)
        {
            // The backup timer also runs on machines that have no member.
            _fileProblem = File.Exists(path) ? exception.Message : null;
            return null;
        }
    }
}
