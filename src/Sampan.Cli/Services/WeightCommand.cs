using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Operations;
using Sampan.Registry;

namespace Sampan.Cli.Services;

/// <summary><c>sampan services weight</c>: changes how many requests an instance or a version gets.</summary>
internal static class WeightCommand
{
    private const string Reset = "default";

    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection, Argument<string> service)
    {
        var weight = new Argument<string>("WEIGHT")
        {
            Description = $"From 0 to {Weighting.Max}, or '{Reset}' to remove the weight.",
            CustomParser = Check,
        };
        var instance = new Option<string?>("--instance") { Description = "Host and port.", HelpName = "name" };
        var version = new Option<string?>("--version")
        {
            Description = "Sets the weight of each instance of this version, also of later ones.",
            HelpName = "version",
        };
        var command = new ExplainedCommand(
            "weight",
            "Changes how many requests an instance or a version gets.",
            """
            Instances get requests in proportion to their weights. The usual weight is 100,
            and with 0 an instance gets none. A weight stays until you remove it.

            Examples:
              sampan services weight orders 10 --version 1.5.0
              sampan services weight orders default --version 1.5.0
              sampan services weight orders 200 --instance 10.0.0.7:8080
            """)
        {
            service, weight, instance, version,
        };
        command.Validators.Add(parsed =>
        {
            string?[] given = [parsed.GetValue(instance), parsed.GetValue(version)];
            if (given.OfType<string>().ToList() is not [{ Length: > 0 }])
            {
                parsed.AddError("Give either --instance or --version, as `sampan services` shows them.");
            }
        });
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var change = new WeightChange(
                parsed.GetRequiredValue(service), parsed.GetValue(instance), parsed.GetValue(version));
            var result = await change.ApplyAsync(
                cluster,
                NumberOf(parsed.GetRequiredValue(weight)),
                known => new EtcdException(ServicesCommand.Missing(change.Service, change.Instance, known)),
                cancellation);
            await Running.WriteLineAsync(parsed.InvocationConfiguration.Output, result);
            return 0;
        }));
        return command;
    }

    private static int? NumberOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var weight) && weight <= Weighting.Max
            ? weight
            : null;

    private static string Check(ArgumentResult parsed)
    {
        var text = parsed.Tokens[0].Value;
        if (text is not Reset && NumberOf(text) is null)
        {
            parsed.AddError($"WEIGHT is '{PlainText.Name(text)}'; it must be from 0 to {Weighting.Max}, or {Reset}.");
        }

        return text;
    }
}
