using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using OpenQA.Selenium;

namespace Sampan.Clients.Tests.WebConsole;

/// <summary>Prepares a cluster through the JSON API of its first member.</summary>
internal sealed class Gateway(LocalCluster cluster) : IDisposable
{
    /// <summary>The password of all users.</summary>
    public const string Password = "right";

    /// <summary>A text that would create an image if the console took it for HTML.</summary>
    public const string Markup = "<img src=x onerror=alert(1)>";

    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };

    public static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    /// <summary>Opens the console at an address.</summary>
    public Browser OpenConsole(string address = "") => new($"{_http.BaseAddress}ui/#/{address}");

    /// <summary>Opens the console at an address, and signs in.</summary>
    public Browser SignIn(string user, string address)
    {
        var browser = OpenConsole(address);
        browser.Fill("User", user + Keys.Tab + Password + Keys.Enter);
        browser.Expect("#summary", $"Signed in as {user}");
        return browser;
    }

    public Task PutAsync(string key, string value) =>
        PostAsync("kv/put", new { key = Base64(key), value = Base64(value) });

    /// <summary>Enables users. Ann may read and write the keys below the prefixes.</summary>
    public Task EnableUsersAsync(params string[] prefixesOfAnn) => EnableUsersAsync(mayWrite: true, prefixesOfAnn);

    /// <summary>Enables users. Ann may read the keys below the prefixes.</summary>
    public async Task EnableUsersAsync(bool mayWrite, params string[] prefixesOfAnn)
    {
        foreach (var name in (string[])["root", "ann"])
        {
            await PostAsync("auth/user/add", new { name, password = Password });
            await PostAsync("auth/role/add", new { name });
            await PostAsync("auth/user/grant", new { user = name, role = name });
        }

        foreach (var prefix in prefixesOfAnn)
        {
            var permType = mayWrite ? "READWRITE" : "READ";
            var perm = new { permType, key = Base64($"{prefix}/"), range_end = Base64($"{prefix}0") };
            await PostAsync("auth/role/grant", new { name = "ann", perm });
        }

        await PostAsync("auth/enable", new { });
    }

    public async Task PostAsync<T>(string method, T request)
    {
        using var response = await _http.PostAsJsonAsync($"/v3/{method}", request, JsonSerializerOptions.Default);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public void Dispose() => _http.Dispose();
}
