using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;

namespace Sampan.Samples.Tests.Wallets;

/// <summary>A tenant of the wallet that keeps its own books: what each order must have done to each account.</summary>
internal sealed class Customer(Instances wallet, string name)
{
    public const long Opening = 100_000;

    private static readonly string[] _accounts = ["ann", "bob"];

    private readonly ConcurrentDictionary<string, (Order Order, string State)> _orders = new(StringComparer.Ordinal);

    public async Task SignUpAsync()
    {
        await wallet.SendAsync($"POST /tenants/{name}", unless: HttpStatusCode.Conflict);
        await Task.WhenAll(_accounts.Select(id => wallet.SendAsync($"PUT {Path}/accounts/{id}?balance={Opening}")));
    }

    /// <summary>Sends three orders at once. Only the second one has another amount for each tenant.</summary>
    public Task TradeAsync(string number) => Task.WhenAll(
        PayAsync(new($"{number}-a", "ann", "bob", 30), "Succeeded"),
        PayAsync(new($"{number}-b", "bob", "ann", name.Length), "Succeeded"),
        PayAsync(new($"{number}-c", "ann", "eve", 7), "Undone"));

    /// <summary>Sends an order that waits for an approval.</summary>
    public Task PayMuchAsync(string id) => PayAsync(new(id, "ann", "bob", 1000), "approval");

    public async Task DecideAsync(string id, bool isApproved)
    {
        await wallet.UntilAnswersAsync("Accepted", $"POST {Path}/payments/{id}/{(isApproved ? "approve" : "reject")}");
        await PayAsync(_orders[id].Order, isApproved ? "Succeeded" : "Undone");
    }

    /// <summary>Lets a job send an order, and waits until the payee's statement has it.</summary>
    public async Task PayLaterAsync(string id)
    {
        var order = new Order(id, "ann", "bob", 10 * name.Length);
        var json = JsonSerializer.Serialize(order);
        await wallet.SendAsync($"POST {Path}/later/1", json, unless: HttpStatusCode.Conflict);
        await wallet.UntilAnswersAsync($"\"{id}\"", $"GET {Path}/accounts/bob/statement");
        _orders[id] = (order, "Succeeded");
    }

    public async Task CheckBalancesAsync() => Assert.Equal(
        JsonSerializer.Serialize(_accounts.ToDictionary(id => id, id => Opening + LinesOf(id).Sum(one => one.Amount))),
        await wallet.SendAsync($"GET {Path}/accounts"));

    /// <summary>Waits for the messages, and checks that each booking is on its statement once.</summary>
    public Task CheckStatementsAsync() => Task.WhenAll(_accounts.Select(async account =>
    {
        var (expected, found) = (LinesOf(account).Order().ToList(), new List<(string, long)>());
        await Until.TrueAsync(() => $"{string.Join(' ', expected.Except(found))} of {name}'s {account}", async () =>
        {
            var lines = JsonElement.Parse(await wallet.SendAsync($"GET {Path}/accounts/{account}/statement"));
            found = [.. lines.EnumerateArray()
                .Select(line => ($"{line.GetProperty("payment")}", line.GetProperty("amount").GetInt64())).Order()];
            return found.Count >= expected.Count;
        });
        Assert.Equal(expected, found);
    }));

    public int CountOrders() => _orders.Count;

    private string Path => $"/tenants/{name}";

    private Task PayAsync(Order order, string state)
    {
        _orders[order.Id] = (order, state);
        return wallet.UntilAnswersAsync($"\"{state}\"", $"POST {Path}/payments", JsonSerializer.Serialize(order));
    }

    private IEnumerable<(string Payment, long Amount)> LinesOf(string account) =>
        from one in _orders.Values
        let payee = one.State switch { "Succeeded" => one.Order.To, "Undone" => one.Order.From, _ => null }
        from line in new[] { (Owner: payee, one.Order.Amount), (Owner: one.Order.From, Amount: -one.Order.Amount) }
        where string.Equals(line.Owner, account, StringComparison.Ordinal)
        select (one.Order.Id, line.Amount);

    private sealed record Order(string Id, string From, string To, long Amount);
}
