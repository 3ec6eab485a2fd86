namespace Sampan.Base.Tests;

public sealed class MemberUrlsTests
{
    [Theory]
    [InlineData("https://a:1", "https://a:1 https://b:1 https://a:2 https://b:1/", "a:1 b:1 a:2")]
    [InlineData("https://a:1", "https://a:1 http://b:1 https://localhost:1 no-url", "a:1")]
    [InlineData("http://localhost:1", "http://127.0.0.1:1 http://localhost:1 http://b:1", "127.0.0.1:1")]
    [InlineData("https://proxy:1", "https://a:1 https://b:1", null)]
    [InlineData("https://a:1", "http://a:1 https://b:1", null)]
    public void Client_uses_the_URLs_that_are_like_its_own(string asked, string listed, string? expected)
    {
        var usable = MemberUrls.Select(new Uri(asked), listed.Split(' '));
        Assert.Equal(expected?.Split(' '), usable?.Select(url => url.Authority).ToArray());
    }
}
