using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Sampan.Registry;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Gateways;

/// <summary>Answers the requests of Prometheus's <c>http_sd_configs</c> with all instances. Any thread.</summary>
internal sealed class PrometheusTargets(RegistryFollower registry, TimeProvider time)
{
    /// <summary>The path of the requests.</summary>
    public const string Path = "/discovery/prometheus";

    // An election takes a second or two. After this time, Prometheus keeps what it has and asks again later.
    private static readonly TimeSpan _firstReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the status of the response for a request, which is 200 if its client may see the instances. It is called
    /// after the registry was read.
    /// </summary>
    public Func<HttpContext, ValueTask<int>> Check { get; init; } = _ => ValueTask.FromResult(StatusCodes.Status200OK);

    /// <summary>Answers a request.</summary>
    public async Task AnswerAsync(HttpContext http)
    {
        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
        {
            http.Response.Headers.Allow = HttpMethods.Get;
            http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return;
        }

        registry.Start();
        Task first = registry.HasRead.WaitAsync(_firstReadTimeout, time, http.RequestAborted);
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (registry.Current is not { } services)
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await http.Response.WriteAsync("The cluster has not answered yet; see the log.\n", http.RequestAborted)
                .ConfigureAwait(false);
            return;
        }

        http.Response.StatusCode = await Check(http).ConfigureAwait(false);
        if (http.Response.StatusCode != StatusCodes.Status200OK)
        {
            return;
        }

        http.Response.ContentType = "application/json";
        if (HttpMethods.IsGet(http.Request.Method))
        {
            var json = new MemoryStream();
            await using (json.ConfigureAwait(false))
            {
                Write(services.OrderBy(service => service.Key, StringComparer.Ordinal), json);
                http.Response.ContentLength = json.Length;
                json.Position = 0;
                await json.CopyToAsync(http.Response.Body, http.RequestAborted).ConfigureAwait(false);
            }
        }
    }

    private static void Write(IEnumerable<KeyValuePair<string, IReadOnlyList<KnownInstance>>> services, Stream stream)
    {
        using var json = new Utf8JsonWriter(stream);
        json.WriteStartArray();
        foreach (var (service, instances) in services)
        {
            // Port 0 stands for a process that has no address.
            foreach (var instance in instances.Where(instance => instance.Record.Address.Port > 0))
            {
                Write(service, instance, json);
            }
        }

        json.WriteEndArray();
    }

    private static void Write(string service, KnownInstance instance, Utf8JsonWriter json)
    {
        var record = instance.Record;
        var address = record.Address;
        json.WriteStartObject();
        json.WriteStartArray("targets");
        json.WriteStringValue($"{address.Host}:{address.Port}");
        json.WriteEndArray();
        json.WriteStartObject("labels");
        if (address.Scheme is "https")
        {
            // Otherwise the setting `scheme` of the job decides.
            json.WriteString("__scheme__", address.Scheme);
        }

        json.WriteString("__meta_sampan_service", service);
        json.WriteString("__meta_sampan_instance", instance.Name);
        json.WriteString("__meta_sampan_zone", record.Zone ?? string.Empty);
        json.WriteString("__meta_sampan_version", record.Version ?? string.Empty);
        json.WriteString("__meta_sampan_state", $"{record.State}".ToLowerInvariant());
        json.WriteEndObject();
        json.WriteEndObject();
    }
}
