using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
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
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, cluster => RunAsync(
            parsed.InvocationConfiguration,
            cluster,
            new Subject(parsed.GetRequiredValue(service), parsed.GetValue(instance), parsed.GetValue(version)),
            NumberOf(parsed.GetRequiredValue(weight)),
            cancellation)));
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

    private static async Task<int> RunAsync(
        InvocationConfiguration console, ClusterAccess cluster, Subject subject, int? weight, CancellationToken stop)
    {
        var registry = new RegistryEditor(cluster.Connection);
        if (weight is not { } value)
        {
            var wasSet = await registry.RemoveOverrideAsync(subject.Service, subject.Key, stop);
            await Running.WriteLineAsync(
                console.Output, wasSet ? $"The weight of {subject} is removed." : $"No weight is set for {subject}.");
            return 0;
        }

        // A version gets its weight before it is deployed.
        var known = await registry.ReadAsync(subject.Service, stop);
        if (!known.Any(one => subject.Version is not null || subject.Includes(one)))
        {
            return await Running.FailAsync(console, ServicesCommand.Missing(subject.Service, subject.Instance, known));
        }

        var weighting = new Weighting { Weight = value, Author = cluster.Author, Time = cluster.Time.GetUtcNow() };
        await registry.SetWeightAsync(subject.Service, subject.Key, weighting, stop);
        var share = ShareOf(subject, await registry.ReadAsync(subject.Service, stop));
        await Running.WriteLineAsync(console.Output, $"The weight of {subject} is {value}. {share}");
        return 0;
    }

    private static string ShareOf(Subject subject, IReadOnlyList<InstanceStatus> instances)
    {
        var ready = instances.Where(one => one is { IsDisabled: false, Record.State: InstanceState.Ready }).ToList();
        if (!ready.Exists(subject.Includes))
        {
            return "No such instance is ready yet.";
        }

        var total = ready.Sum(one => (double)one.Weight);
        var share = ready.Where(subject.Includes).Sum(one => (double)one.Weight) / total;
        return total == 0
            ? $"No instance of {subject.Service} gets requests now."
            : string.Create(CultureInfo.InvariantCulture, $"That is {100 * share:0.#} % of the requests now.");
    }

    private sealed record Subject(string Service, string? Instance, string? Version)
    {
        public string Key =>
            Version is null ? InstanceOverrides.OfInstance($"{Instance}") : InstanceOverrides.OfVersion(Version);

        public bool Includes(InstanceStatus status) => Version is null
            ? string.Equals(status.Name, Instance, StringComparison.Ordinal)
            : string.Equals(status.Record?.Version, Version, StringComparison.Ordinal);

        public override string ToString() => PlainText.Name(Version is null ? Instance : $"version {Version}");
    }
}
