using Microsoft.Extensions.Logging;

namespace Sampan.Cli.Telemetry;

/// <summary>Logs the first of a series of failed exports, which OpenTelemetry drops silently.</summary>
internal sealed class ExportFailures(HttpClient inner, ILogger logger) : HttpMessageHandler
{
    private bool _isFailing;

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            using var copy = Copy(request);
            return Observe(await inner.SendAsync(copy, HttpCompletionOption.ResponseHeadersRead, cancellationToken));
        }
        catch (Exception failure) when (Note(failure.GetBaseException().Message))
        {
            throw;
        }
    }

    /// <inheritdoc/>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            using var copy = Copy(request);
            return Observe(inner.Send(copy, HttpCompletionOption.ResponseHeadersRead, cancellationToken));
        }
        catch (Exception failure) when (Note(failure.GetBaseException().Message))
        {
            throw;
        }
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        inner.Dispose();
        base.Dispose(disposing);
    }

    // A message can pass only one client.
    private static HttpRequestMessage Copy(HttpRequestMessage request)
    {
        var copy = new HttpRequestMessage(request.Method, request.RequestUri)
        {
            Content = request.Content,
            Version = request.Version,
            VersionPolicy = request.VersionPolicy,
        };
        foreach (var (name, values) in request.Headers.NonValidated)
        {
            copy.Headers.TryAddWithoutValidation(name, values);
        }

        return copy;
    }

    private HttpResponseMessage Observe(HttpResponseMessage response)
    {
        Note(response.IsSuccessStatusCode ? null : $"it answered {(int)response.StatusCode}");
        return response;
    }

    // Returns false, so that an exception filter can call it.
    private bool Note(string? failure)
    {
        if (failure is not null && !_isFailing)
        {
            Log.ExportFailed(logger, PlainText.Line(failure));
        }

        _isFailing = failure is not null;
        return false;
    }
}
