using System.Net;
using Sampan.Requests;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a request counts as not sent only if nothing of it can have reached its service.</summary>
public sealed class SendTrackerTests
{
    [Fact]
    public void Only_three_combinations_of_facts_mean_that_a_request_was_not_sent() => Assert.Equal(
        ["Misdirected False None", "Misdirected True None", "NoConnection False None"],
        from end in Enum.GetValues<SendEnd>()
        from isWritten in (bool[])[false, true]
        from redirection in Enum.GetValues<Redirection>()
        where SendRules.Judge(end, isWritten, redirection) == SendResult.NotSent
        select $"{end} {isWritten} {redirection}");

    [Theory]
    [InlineData("nothing", "NotSent")]
    [InlineData("write", "Unknown")]
    [InlineData("expect", "Unknown")]
    [InlineData("http://pay/a", "Unknown")]
    [InlineData("http://other/a", "Answered")]
    public async Task A_refused_connection_does_not_hide_what_happened_before(string before, string result)
    {
        using var connection = new Connection(async request =>
        {
            if (before is "write")
            {
                Assert.Equal("{}", await request.Content!.ReadAsStringAsync()); // It has an effect.
            }

            request.RequestUri = before.Contains(':') ? new Uri(before) : request.RequestUri;
            throw new HttpRequestException(HttpRequestError.ConnectionError);
        });
        using var tracker = new SendTracker { InnerHandler = new SendTracker { InnerHandler = connection } };
        using var http = new HttpMessageInvoker(tracker);
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://pay/a");
        request.Content = new StringContent("{}");
        request.Headers.ExpectContinue = before is "expect";
        var record = SendRecord.Ensure(request);

        await Assert.ThrowsAsync<HttpRequestException>(() => http.SendAsync(request, default));

        Assert.Equal((result, result is "NotSent"), ($"{record.Result}", record.MayRepeat));
    }

    [Fact]
    public async Task A_content_keeps_its_headers_and_a_running_send_is_unknown()
    {
        using var connection = new Connection(request =>
        {
            Assert.Equal(2, request.Content?.Headers.ContentLength);
            Assert.Equal("text/plain; charset=utf-8", $"{request.Content?.Headers.ContentType}");
            Assert.Equal(SendResult.Unknown, SendRecord.Find(request)?.Result);
            return Task.CompletedTask;
        });
        using var tracker = new SendTracker { InnerHandler = connection };
        using var http = new HttpMessageInvoker(tracker);
        using var request = new HttpRequestMessage(HttpMethod.Put, "http://pay/a");
        request.Content = new StringContent("{}");
        var record = SendRecord.Ensure(request);

        using var response = await http.SendAsync(request, default);

        Assert.Equal(SendResult.Answered, record.Result);
    }

    private sealed class Connection(Func<HttpRequestMessage, Task> send) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await send(request);
            return new HttpResponseMessage(HttpStatusCode.OK);
        }
    }
}
