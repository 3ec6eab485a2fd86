using System.Text;
using Sampan.Server.Gateways.Registry;
using Sampan.TestSupport.Clocks;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: programs without the packages use the same instances as those with them.</summary>
public sealed class SelectionTests
{
    private readonly FrozenTime _time = new();
    private readonly ServiceTables _tables;

    public SelectionTests() => _tables = new ServiceTables("/sampan");

    [Fact]
    public void Draining_disabled_and_failed_instances_are_removed()
    {
        Assert.Equal("a b c d", Change(("a", "ready"), ("b", "ready"), ("c", "ready"), ("d", "ready")));
        Assert.Equal("b c d", Change(("a", "draining")));
        Assert.Equal("b c d", Change(("a", null)));
        Assert.Equal("b c", Change(("d", "unready")));
        Assert.Equal("b c", Change(("d", null)));
        Assert.True(_tables.Update(new RegistryChange("/sampan/disabled/orders/b", Encoding.UTF8.GetBytes("{}")), Now));
        Assert.Equal("c", Change());
        Assert.True(_tables.Update(new RegistryChange("/sampan/disabled/orders/b", null), Now));
        Assert.Equal("b c", Change());
    }

    [Fact]
    public void Expired_instances_remain_only_while_no_other_one_is_registered()
    {
        Change(("a", "ready"), ("b", "ready"), ("c", "ready"));
        Assert.Null(_tables.NextChange);
        Assert.Equal("c", Change(("a", null), ("b", null)));
        Assert.Equal("a b", Change(("c", "draining")));
        Assert.Equal("c", Change(("c", "ready")));
        Assert.Equal(Now + TimeSpan.FromMinutes(10), _tables.NextChange);
        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal("c", Change());
        Assert.Null(_tables.NextChange);

        // The last instance leaves in order, so the service does not exist any more.
        Assert.Equal(string.Empty, Change(("c", "draining")));
        Assert.True(_tables.Selected.ContainsKey("orders"));
        Assert.Equal(string.Empty, Change(("c", null)));
        Assert.Empty(_tables.Selected);
    }

    [Theory]
    [InlineData("/sampan/services/orders/a", "no record")]
    [InlineData("/sampan/services/orders/a", """{"uris":{}}""")]
    [InlineData("/sampan/services/orders", """{"uris":{"http":"http://a"}}""")]
    [InlineData("/sampan/services//a", """{"uris":{"http":"http://a"}}""")]
    public void Other_keys_are_ignored(string key, string value)
    {
        Assert.False(_tables.Update(new RegistryChange(key, Encoding.UTF8.GetBytes(value)), Now));
        _tables.Select(Now);
        Assert.Empty(_tables.Selected);
    }

    private TimeSpan Now => _time.GetElapsedTime(0);

    private string Change(params (string Name, string? State)[] changes)
    {
        foreach (var (name, state) in changes)
        {
            var value = $$"""{"uris":{"http":"http://{{name}}"},"state":"{{state}}"}""";
            var change = new RegistryChange($"/sampan/services/orders/{name}", Value: null);
            Assert.True(_tables.Update(
                state is null ? change : change with { Value = Encoding.UTF8.GetBytes(value) }, Now));
        }

        _tables.Select(Now);
        return string.Join(' ', _tables.Selected.GetValueOrDefault("orders", []).Select(instance => instance.Name));
    }
}
