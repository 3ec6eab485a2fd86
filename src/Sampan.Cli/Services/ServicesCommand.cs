using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Registry;

namespace Sampan.Cli.Services;

/// <summary><c>sampan services</c>: shows the registry of services, and steers their requests.</summary>
internal static class ServicesCommand
{
    private static readonly Column[] _extras =
    [
        new("weight", one => one.Weight != Weighting.Default, one => one.Weight.ToString(CultureInfo.InvariantCulture)),
        new("ports", one => one.Record?.Ports is not null, PortsOf),
    ];

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var list = List(connection);
        var command = new ExplainedCommand(
            "services",
            "Lists running services, disables instances, and sets weights.",
            """
            Without a command, it lists all services. AddSampanDiscovery registers each
            instance under its host and port. A disabled instance keeps running, but callers
            send it no new requests. Works with any etcd v3 server.

            Examples:
              sampan services
              sampan services disable orders 10.0.0.7:8080
              sampan services enable orders 10.0.0.7:8080
              sampan services weight orders 10 --version 1.5.0
            """)
        {
            list,
            Change(connection, "disable", "Stops callers from sending new requests to an instance.", DisableAsync),
            Change(connection, "enable", "Lets callers use a disabled instance again.", EnableAsync),
            WeightCommand.Create(connection, Service()),
        };
        command.Action = list.Action;
        connection.AddTo(command);
        return command;
    }

    /// <summary>Explains that a service does not have an instance.</summary>
    public static string Missing(string service, string? instance, IReadOnlyList<InstanceStatus> known) =>
        known.Count == 0
            ? NoInstanceOf(service)
            : $"{service} has no instance {instance}; it has {string.Join(", ", known.Select(one => one.Name))}.";

    private static Command List(ConnectionOptions connection)
    {
        var service = Service();
        service.Arity = ArgumentArity.ZeroOrOne;
        var command = new Command("list", "Lists the instances of all services, or of one service.") { service };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var name = parsed.GetValue(service);
                var output = parsed.InvocationConfiguration.Output;
                var registry = new RegistryEditor(cluster.Connection);
                await ShowAsync(output, name, await registry.ReadAsync(name, cancellation));
                await ShowWeightsAsync(output, await registry.ReadOverridesAsync(name, cancellation));
                return 0;
            }));
        return command;
    }

    private static async Task ShowAsync(TextWriter output, string? service, IReadOnlyList<InstanceStatus> instances)
    {
        if (instances.Count == 0)
        {
            await Running.WriteLineAsync(
                output, service is null ? "No service is registered." : NoInstanceOf(service));
            return;
        }

        // The last columns appear only if an instance has a value for them.
        var extras = _extras.Where(extra => instances.Any(extra.IsSet)).ToList();
        var table = Printing.Table(
            ["service", "instance", "state", "zone", "version", .. extras.Select(extra => extra.Name)]);
        foreach (var instance in instances)
        {
            table.AddTexts(
            [
                instance.Service,
                instance.Name,
                instance.State,
                instance.Record?.Zone ?? string.Empty,
                instance.Record?.Version ?? string.Empty,
                .. extras.Select(extra => extra.TextOf(instance)),
            ]);
        }

        Printing.Console(output).Write(table);
    }

    // A weight outlasts its instances, and would otherwise surprise a later deployment.
    private static async Task ShowWeightsAsync(TextWriter output, IReadOnlyDictionary<string, InstanceOverrides> all)
    {
        foreach (var (service, overrides) in all.OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            foreach (var (subject, weight) in overrides.Weights)
            {
                await Running.WriteLineAsync(output, PlainText.Line($"{service}: {subject} has the weight {weight}."));
            }
        }
    }

    private static string PortsOf(InstanceStatus instance) =>
        string.Join(' ', instance.Record?.Ports?.Select(port => $"{port.Key}={port.Value.Port}") ?? []);

    private static string NoInstanceOf(string service) =>
        $"No instance of {service} is registered. `sampan services` shows all.";

    private static Command Change(
        ConnectionOptions connection,
        string name,
        string description,
        Func<RegistryEditor, InstanceStatus, ClusterAccess, CancellationToken, Task<string>> change)
    {
        var service = Service();
        var instance = new Argument<string>("INSTANCE") { Description = "Host and port, as `list` shows them." };
        var command = new Command(name, description) { service, instance };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var console = parsed.InvocationConfiguration;
                var registry = new RegistryEditor(cluster.Connection);
                var (ofService, wanted) = (parsed.GetValue(service) ?? string.Empty, parsed.GetValue(instance));
                var known = await registry.ReadAsync(ofService, cancellation);
                var found = known.FirstOrDefault(one => string.Equals(one.Name, wanted, StringComparison.Ordinal));
                if (found is null)
                {
                    return await Running.FailAsync(console, Missing(ofService, wanted, known));
                }

                var result = await change(registry, found, cluster, cancellation);
                await Running.WriteLineAsync(console.Output, result);
                return 0;
            }));
        return command;
    }

    private static async Task<string> DisableAsync(
        RegistryEditor registry, InstanceStatus instance, ClusterAccess cluster, CancellationToken cancellation)
    {
        var disabling = new Disabling(cluster.Author, cluster.Time.GetUtcNow());
        return await registry.DisableAsync(instance.Service, instance.Name, disabling, cancellation)
            ? $"{instance.Name} gets no new requests, until `sampan services enable` is called."
            : $"{instance.Name} is already disabled.";
    }

    private static async Task<string> EnableAsync(
        RegistryEditor registry, InstanceStatus instance, ClusterAccess cluster, CancellationToken cancellation) =>
        await registry.RemoveOverrideAsync(instance.Service, instance.Name, cancellation)
            ? $"{instance.Name} gets requests again."
            : $"{instance.Name} is not disabled.";

    // Clients of Consul register services with any name. The registry has them in lower case.
    private static Argument<string> Service() => new("SERVICE")
    {
        Description = "The name under which the service is registered.",
        CustomParser = parsed => parsed.Tokens[0].Value.ToLowerInvariant(),
    };

    private sealed record Column(string Name, Func<InstanceStatus, bool> IsSet, Func<InstanceStatus, string> TextOf);
}
