using Sampan.Kubernetes.Pods.Api;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Chart;

/// <summary>A client that writes one etcd key after another, and repeats a failed write on the next member.</summary>
internal sealed class ChartLoad(ChartRelease release, ChildProcess client)
{
    // The Base64 of "load//" and of the end of that prefix. Eight more digits are also Base64.
    private const string Prefix = "bG9hZC8v";
    private const string End = "bG9hZC8w";

    private const string Functions = $$"""
        ask() {
            curl -fsS -m 30 --cacert /run/sampan/tls/ca.crt ${token:+-H "Authorization: $token"} -d "$2" \
                "https://sampan-$member.{{ChartNode.Domain}}:2379/v3/$1"
        }
        log_in() {
            token=
            token=$(ask auth/authenticate "{\"name\": \"root\", \"password\": \"$(cat /run/sampan/users/root)\"}" \
                | grep -oP '"token":"\K[^"]+')
        }

        """;

    private const string Write = $$"""
        member=0 number=10000000 token=
        for attempt in $(seq 200000); do
            if { [ "$token" ] || log_in; } && ask kv/put "{\"key\": \"{{Prefix}}$number\"}" > /dev/null; then
                echo {{Prefix}}$number
                number=$((number + 1))
            else
                member=$(((member + 1) % 3)) token=
            fi
        done
        """;

    private string[] Acknowledged =>
        [.. client.Output.Split('\n').Where(line => line.StartsWith(Prefix, StringComparison.Ordinal))];

    /// <summary>Starts the client, with the password and the CA of a member's pod.</summary>
    public static async Task<ChartLoad> StartAsync(ChartRelease release)
    {
        var spec = await release.PodOfAsync("statefulset/sampan");
        var command = await release.Node.ContainerAsync(
            ChartNode.Client, spec, spec.Items("containers").Single(), Functions + Write);
        return new ChartLoad(release, release.Processes.Start("load", command));
    }

    /// <summary>Waits until the cluster has acknowledged further keys.</summary>
    public Task UntilMoreAsync()
    {
        var goal = Acknowledged.Length + 20;
        return release.UntilAsync($"{goal} keys are written", () => Acknowledged.Length >= goal);
    }

    /// <summary>Stops the client, and checks that each member has all acknowledged keys.</summary>
    public async Task StopAndCheckAsync()
    {
        release.Processes.Kill("load");
        var acknowledged = Acknowledged;
        for (var member = 0; member < ChartNode.Client; member++)
        {
            var answer = await release.ExecAsync($$"""
                {{Functions}}member={{member}}
                log_in
                ask kv/range '{"key": "{{Prefix}}", "range_end": "{{End}}", "keys_only": true}'
                """);
            Assert.Empty(acknowledged.Except(answer.Split('"'), StringComparer.Ordinal));
        }
    }
}
