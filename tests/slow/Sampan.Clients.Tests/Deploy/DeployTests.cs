using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Sampan.Server.Options;
using Sampan.TestSupport.Levels;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using Deserializer = YamlDotNet.Serialization.Deserializer;

namespace Sampan.Clients.Tests.Deploy;

/// <summary>Tests the files in <c>deploy/</c> with the programs that read them and the server's settings.</summary>
[Collection("One cluster at a time")]
public sealed partial class DeployTests
{
    private static readonly string _folder = FindFolder();

    private static readonly string[] _probes = ["startupProbe", "livenessProbe", "readinessProbe"];

    [ClientFact("systemd-analyze")]
    public async Task The_units_have_no_unknown_settings()
    {
        var folder = Directory.CreateTempSubdirectory("sampan-unit-").FullName;
        (string Name, string Command)[] units =
            [("sampan.service", "server"), ("sampan-kms.service", "kms serve"), ("sampan-backup.service", "backup")];
        foreach (var (name, command) in units)
        {
            var unit = await File.ReadAllTextAsync(Path.Combine(_folder, name));
            Assert.Contains($"ExecStart=sampan {command} ", unit, StringComparison.Ordinal);
            // The check needs a program that exists.
            var copy = Path.Combine(folder, name);
            await File.WriteAllTextAsync(copy, unit.Replace("=sampan ", "=/bin/true ", StringComparison.Ordinal));
            Assert.Equal("exit 0\n", await RunAsync("systemd-analyze", "verify", copy));
        }

        var timer = Path.Combine(folder, "sampan-backup.timer");
        File.Copy(Path.Combine(_folder, "sampan-backup.timer"), timer);
        Assert.Equal("exit 0\n", await RunAsync("systemd-analyze", "verify", timer));
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>The server reports that it is ready only after it has read its log.</summary>
    [Fact]
    public async Task The_unit_waits_for_a_long_start() => Assert.Contains(
        "TimeoutStartSec=infinity", await File.ReadAllLinesAsync(Path.Combine(_folder, "sampan.service")));

    [Theory]
    [InlineData("", 1)]
    [InlineData("#", 3)]
    public async Task The_settings_of_the_unit_are_valid_with_and_without_its_comments(string removed, int members)
    {
        var folder = Directory.CreateTempSubdirectory("sampan-settings-").FullName;
        var copy = Path.Combine(folder, "sampan.yaml");
        var text = await File.ReadAllTextAsync(Path.Combine(_folder, "sampan.yaml"));
        // Comments keep one of their two signs, settings lose their only one.
        await File.WriteAllTextAsync(copy, text.Replace("# ", "## ", StringComparison.Ordinal)
            .Replace($"\n{removed}", "\n", StringComparison.Ordinal));
        var options = ServerOptions.From(Settings.Gather(None, None, copy));
        Assert.Equal((members, "/var/lib/sampan"), (options.Members.Count, options.DataPath));
        Directory.Delete(folder, recursive: true);
    }

    [ClientFact("promtool")]
    public async Task The_alerts_fire_for_faults_only()
    {
        Assert.StartsWith(
            "exit 0\n", await RunAsync("promtool", "check", "config", "prometheus.yaml"), StringComparison.Ordinal);
        var output = await RunAsync("promtool", "test", "rules", "alerts_test.yaml");
        Assert.True(output.StartsWith("exit 0\n", StringComparison.Ordinal), output);
    }

    [Fact]
    public async Task Alerts_and_dashboard_use_metrics_that_the_server_has()
    {
        var dashboard = await File.ReadAllTextAsync(Path.Combine(_folder, "grafana-dashboard.json"));
        using var parsed = JsonDocument.Parse(dashboard);
        var panels = parsed.RootElement.GetProperty("panels").EnumerateArray().ToList();
        Assert.Equal(panels.Count, panels.Select(panel => panel.GetProperty("id").GetInt32()).Distinct().Count());
        var queries = panels.SelectMany(panel => panel.GetProperty("targets").EnumerateArray())
            .Select(target => target.GetProperty("expr").GetString());
        // The further groups are for the commands for Kubernetes, whose tests check them.
        var alerts = (await File.ReadAllTextAsync(Path.Combine(_folder, "alerts.yaml"))).Split("\n  - name: ")[1];
        var names = Metric().Matches($"{alerts}\n{string.Join('\n', queries)}")
            .Select(match => match.Value.Replace("_bucket", string.Empty, StringComparison.Ordinal))
            .Distinct(StringComparer.Ordinal).ToList();
        Assert.True(names.Count > 15);

        await using var cluster = await LocalCluster.StartAsync();
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync($"http://{cluster.Endpoints[0]}/metrics");
        Assert.All(names, name => Assert.Contains($"\n# TYPE {name} ", metrics, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_containers_have_valid_settings()
    {
        var compose = (await ReadAsync("compose.yaml")).Single();
        var services = compose["services"].Children;
        Assert.Equal(3, services.Count);
        foreach (var (name, service) in services)
        {
            var variables = service["environment"].Children.ToDictionary(
                pair => pair.Key, pair => pair.Value.Text, StringComparer.Ordinal);
            var options = ServerOptions.From(Settings.Gather(None, variables, filePath: null));
            Assert.Equal((name, 3, true), (options.Name, options.Members.Count, options.HasPage));
            var port = options.ClientEndpoints.Single().Port;
            var outside = variables["SAMPAN_ADVERTISE_KAFKA_ADDRESS"].Split('=')[1];
            Assert.Equal(
                [$"127.0.0.1:{port}:{port}", $"{outside}:9093"], service["ports"].Items.Select(one => one.Text));
            Assert.Equal($"/run/secrets/{service["secrets"].Items.Single().Text}", options.AlarmFilePath);
            Assert.Equal(name, options.KafkaAdvertised?.Host);
            Assert.Equal($"http://127.0.0.1:{port}", options.ClientUrls.Single());
            Assert.Contains(service["volumes"].Items.Single().Text.Split(':')[0], compose["volumes"].Children.Keys);
        }
    }

    [Fact]
    public async Task The_manifest_starts_members_that_find_each_other()
    {
        var objects = await ReadAsync("kubernetes.yaml");
        var set = objects.Single(one => one["kind"].Text is "StatefulSet")["spec"];
        var container = set["template"]["spec"]["containers"].Items.Single();
        var replicas = int.Parse(set["replicas"].Text, System.Globalization.CultureInfo.InvariantCulture);
        for (var i = 0; i < replicas; i++)
        {
            // Kubernetes inserts the name of the pod.
            var name = $"sampan-{i}";
            var flags = container["args"].Items.Skip(1)
                .Select(one => one.Text.Replace("$(POD_NAMESPACE)", "shop", StringComparison.Ordinal))
                .Select(one => one.Replace("$(POD_NAME)", name, StringComparison.Ordinal)[2..].Split('=', 2))
                .ToDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal);
            var options = ServerOptions.From(Settings.Gather(flags, None, filePath: null));
            Assert.Equal(replicas, options.Members.Count);
            Assert.Equal($"{name}.{set["serviceName"].Text}", options.Self.PeerUrl.Host);
            Assert.Equal($"http://{name}.sampan.shop.svc:2379", options.ClientUrls.Single());
        }

        var label = set["template"]["metadata"]["labels"]["app"].Text;
        var ports = container["ports"].Items.Select(port => port["name"].Text).ToList();
        var services = objects.Where(one => one["kind"].Text is "Service").ToList();
        Assert.Contains(services, one => one["metadata"]["name"].Text == set["serviceName"].Text);
        Assert.All(services, one => Assert.Equal(label, one["spec"]["selector"]["app"].Text));
        Assert.All(
            services.SelectMany(one => one["spec"]["ports"].Items), port => Assert.Contains(port["name"].Text, ports));
        var budget = objects.Single(one => one["kind"].Text is "PodDisruptionBudget")["spec"];
        Assert.Equal(label, budget["selector"]["matchLabels"]["app"].Text);
        Assert.Equal(
            ["/livez", "/livez", "/readyz?include=caught_up"],
            _probes.Select(probe => container[probe]["httpGet"]["path"].Text));
    }

    private static Dictionary<string, string> None => new(StringComparer.Ordinal);

    private static string FindFolder()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Sampan.slnx")))
        {
            folder = folder.Parent;
        }

        return Path.Combine(folder?.FullName ?? throw new InvalidOperationException("not in a checkout"), "deploy");
    }

    private static async Task<List<YamlValue>> ReadAsync(string file)
    {
        using var text = new StringReader(await File.ReadAllTextAsync(Path.Combine(_folder, file)));
        var parser = new MergingParser(new Parser(text));
        var deserializer = new Deserializer();
        var documents = new List<YamlValue>();
        parser.Consume<StreamStart>();
        while (parser.Accept<DocumentStart>(out _))
        {
            documents.Add(new YamlValue(deserializer.Deserialize<object>(parser)));
        }

        return documents;
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return $"exit {process.ExitCode}\n{await output}{errors}";
    }

    [GeneratedRegex("(etcd|grpc|process|sampan)_[a-z_]+_[a-z_]+|sampan_[a-z]+", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Metric();

    /// <summary>A value of a YAML file: a text, a list or a map.</summary>
    private sealed record YamlValue(object? Value)
    {
        public string Text => Assert.IsType<string>(Value);

        public IEnumerable<YamlValue> Items => Assert.IsType<List<object>>(Value).Select(one => new YamlValue(one));

        public Dictionary<string, YamlValue> Children => Assert.IsType<Dictionary<object, object>>(Value)
            .ToDictionary(pair => (string)pair.Key, pair => new YamlValue(pair.Value), StringComparer.Ordinal);

        public YamlValue this[string name] => Children[name];
    }
}
