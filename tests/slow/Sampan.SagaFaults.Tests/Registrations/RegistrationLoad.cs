using System.Collections.Concurrent;
using System.Data.Common;
using System.Net;
using System.Net.Http.Json;
using Microsoft.EntityFrameworkCore;
using Sampan.Base;
using Sampan.TestSupport;

namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>Keeps some registrations in progress at all times, so that a kill finds them in every stage.</summary>
internal sealed class RegistrationLoad(RegistrationSystem system, Prng prng)
{
    private const int OpenMax = 40;
    private const int BatchRequests = 8;
    private const int RequestsMax = 100_000;

    private readonly ConcurrentDictionary<Registration, HttpStatusCode?> _answers = [];
    private volatile int _finished;

    /// <summary>Each request with its status; null if the instance did not answer.</summary>
    public IReadOnlyDictionary<Registration, HttpStatusCode?> Answers => _answers;

    /// <summary>How many registrations have got their last letter.</summary>
    public int Finished => _finished;

    /// <summary>Sends requests until it is stopped. It retries none.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var http = new HttpClient();
        while (!stop.IsCancellationRequested && _answers.Count < RequestsMax)
        {
            await Poll.UntilAsync(async () => stop.IsCancellationRequested || await HasRoomAsync());
            if (system.Listening is [_, ..] instances)
            {
                await Task.WhenAll(Enumerable.Range(_answers.Count, BatchRequests)
                    .Select(number => SendAsync(http, instances[prng.NextBelow(instances.Count)].Address, number)));
            }
        }
    }

    private async Task<bool> HasRoomAsync()
    {
        try
        {
            return system.Listening.Count > 0 && await system.ReadAsync(async events =>
            {
                await events.Database.OpenConnectionAsync();
                _finished = await events.Effects
                    .CountAsync(effect => effect.Name == "mailed-receipt" || effect.Name == "mailed-cancellation");
                return await events.Registrations.CountAsync() < _finished + OpenMax;
            });
        }
        catch (Exception failure) when (failure is DbException || failure.InnerException is DbException)
        {
            return false;
        }
    }

    private async Task SendAsync(HttpClient http, Uri address, int number)
    {
        // Some attendees register twice at the same time.
        var attendee = prng.Chance(1, 6) ? number - 1 : number;
        var trouble = prng.Chance(1, 2) ? Trouble.None : (Trouble)prng.NextBetween(1, (int)Trouble.Declined);
        var registration = new Registration($"request-{number}", $"attendee-{attendee}", trouble);
        _answers[registration] = null;
        try
        {
            using var answer = await http.PostAsJsonAsync(address, registration);
            _answers[registration] = answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            // Only the database knows whether this request has committed.
        }
    }
}
