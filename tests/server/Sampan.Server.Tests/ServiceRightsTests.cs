using System.Text;
using Google.Protobuf;
using Sampan.Claims;
using Sampan.Etcd.Machine.Users;
using Sampan.Protocol.Auth;
using Sampan.Server.Users;
using static Sampan.Protocol.Auth.Permission.Types.Type;

namespace Sampan.Server.Tests;

/// <summary>Tests what <c>sampan grant</c> and claims give to the role of a service.</summary>
public sealed class ServiceRightsTests
{
    private static readonly ServiceRights _plain = new("pay", "/sampan");

    private static readonly ServiceRights _named = _plain with
    {
        Documents = ["payroll", "shards-crm"],
        Sagas = ["salary"],
        Schedulers = ["night/ly"],
        Locks = ["order-"],
        Handled = ["bills"],
    };

    [Theory]
    [InlineData("alarms/backup/default", "w", "w")]
    [InlineData("alarms/handlers.bills.pay/1", "w", "rw")]
    [InlineData("alarms/handlers.bills.payroll/1", "w", "w")]
    [InlineData("alarms/jobs.pay/a", "rw", "rw")]
    [InlineData("alarms/jobs.night-ly/a", "w", "rw")]
    [InlineData("alarms/jobs.payroll/a", "w", "w")]
    [InlineData("config/pay/current", "r", "r")]
    [InlineData("config/shared/current", "r", "r")]
    [InlineData("config/payroll/current", "", "r")]
    [InlineData("config/shards-crm/current", "", "r")]
    [InlineData("applied/pay/a", "rw", "rw")]
    [InlineData("applied/payroll/a", "", "")]
    [InlineData("applied/shards-crm/a", "", "rw")]
    [InlineData("services/payroll/a", "r", "r")]
    [InlineData("sagas/salary/open/a", "", "rw")]
    [InlineData("sagas/salary2/open/a", "", "")]
    [InlineData("jobs/pay/nodes/1", "rw", "rw")]
    [InlineData("jobs/pay%history/default", "rw", "rw")]
    [InlineData("jobs/payroll/nodes/1", "", "")]
    [InlineData("jobs/QuartzScheduler/jobs/DEFAULT/a", "", "")]
    [InlineData("earlier-jobs", "r", "r")]
    [InlineData("jobs/night%2Fly/nodes/1", "", "rw")]
    [InlineData("locks/pay/1", "rw", "rw")]
    [InlineData("locks/pay%2Fimport/1", "rw", "rw")]
    [InlineData("locks/payroll/1", "", "")]
    [InlineData("locks/order-17/1", "", "rw")]
    [InlineData("locks/quota:calls/1", "rw", "rw")]
    [InlineData("locks/handover.pay.bills/1", "", "rw")]
    [InlineData("locks/handover.pay.", "", "rw")]
    [InlineData("locks/handover.pay.bills.pay.retry.0/1", "", "rw")]
    [InlineData("locks/handover.pay.eu.bills.0/1", "", "")]
    [InlineData("messages/bills", "", "r")]
    [InlineData("messages/bills.pay.retry", "", "rw")]
    [InlineData("messages/bills.pay.dead", "", "rw")]
    [InlineData("messages/bills.pay.trail", "", "")]
    [InlineData("messages/bills.pay.eu.retry", "", "")]
    [InlineData("messages/bills.pay.retry2", "", "")]
    [InlineData("topics/bills.pay.retry", "", "w")]
    [InlineData("topics/bills.pay.dead", "", "w")]
    [InlineData("topics/bills.pay.trail", "", "")]
    [InlineData("claims/payroll/saga/salary", "", "")]
    [InlineData("kv//sampan/quotas/api/a", "rw", "rw")]
    [InlineData("kv//staging/quotas/api/a", "", "")]
    [InlineData("kv/cache/@pay/a", "rw", "rw")]
    [InlineData("kv/cache/@payroll/a", "", "")]
    [InlineData("kv/sampan-inbox/bills.pay/1", "", "rw")]
    [InlineData("kv/sampan-inbox/bills.payroll/1", "", "")]
    public void A_service_gets_its_own_keys_and_those_that_options_name(string key, string plain, string named)
    {
        Assert.Equal(plain, AccessOf(RoleOf(_plain), $"/sampan/{key}"));
        Assert.Equal(named, AccessOf(RoleOf(_named), $"/sampan/{key}"));
    }

    [Theory]
    [InlineData("saga/salary", null, false, true)]
    [InlineData("saga/salary", null, true, false)]
    [InlineData("saga/salary", "/sampan/sagas/salary/", false, false)]
    [InlineData("saga/salary", "/sampan/sagas/salary/signals/", false, false)]
    [InlineData("saga/salary", "/sampan/sagas/salary2/", false, true)]
    [InlineData("saga/salary", "/staging/sagas/salary/", false, true)]
    [InlineData("saga/salary", "/sampan/sagas/", false, true)]
    [InlineData("saga/salary", "/", false, true)]
    [InlineData("scheduler/reports", null, false, true)]
    [InlineData("scheduler/reports", "/sampan/jobs/reports%history/", false, false)]
    [InlineData("scheduler/pay", null, false, false)]
    [InlineData("lock/invoices", null, false, true)]
    [InlineData("lock/invoices", "/sampan/locks/inv", false, false)]
    public void A_claim_is_granted_only_for_a_new_name(string claim, string? ofOther, bool hasKeys, bool isGranted)
    {
        var (role, name) = (RoleOf(_plain), DeclaredName.Parse(claim)!);
        var other = new AuthRole("other", ofOther is null ? [] : [Allow(ofOther)]);
        var prefixes = name.PrefixesIn("/sampan");

        var granted = NameClaimRules.Grant(ClaimOf(name), [role, other], hasKeys ? prefixes : [], isEnabled: true);
        var earlier = NameClaimRules.Grant(ClaimOf(name), [role, other], hasKeys ? prefixes : [], isEnabled: false);

        var all = prefixes.Select(Allow).ToList();
        if (name.Kind is DeclaredName.Scheduler)
        {
            all.Insert(0, new Permission(Allow($"/sampan/alarms/jobs.{name.Name}/")) { PermType = Read });
        }

        Assert.Equal(isGranted ? all : [], granted);
        Assert.Equal(name.Name is "pay" ? [] : all, earlier);
    }

    [Fact]
    public void Each_role_that_has_a_saga_of_version_0_4_gets_its_records()
    {
        var role = RoleOf(_plain).With(Allow("/sampan/sagas/salary/"));
        var other = new AuthRole("other", [Allow("/sampan/kv//sampan/sagas/salary/")]);

        var granted = NameClaimRules.Grant(
            ClaimOf(new(DeclaredName.Saga, "salary")), [role, other], ["/sampan/sagas/salary/"], isEnabled: true);

        Assert.Equal([Allow("/sampan/kv//sampan/sagas/salary/")], granted);
    }

    [Theory]
    [InlineData("/sampan/locks/invoices/", true)]
    [InlineData("/sampan/locks/invoices:", false)]
    public void Only_the_keys_that_a_role_may_not_write_prevent_a_grant(string stored, bool isGranted)
    {
        var role = RoleOf(_plain).With(Allow("/sampan/locks/invoices/"));

        var granted = NameClaimRules.Grant(
            ClaimOf(new(DeclaredName.Lock, "invoices")), [role], [stored], isEnabled: true);

        Assert.Equal(isGranted ? [Allow("/sampan/locks/invoices:")] : [], granted);
    }

    [Theory]
    [InlineData("pay", true)]
    [InlineData("payroll", false)]
    public void Only_the_roles_of_one_service_share_a_name_in_a_root(string service, bool isGranted)
    {
        var other = RoleOf(new(service, "/sampan") { TopicPrefix = "test-", Sagas = ["salary"] });

        var granted = NameClaimRules.Grant(
            ClaimOf(new(DeclaredName.Saga, "salary")), [RoleOf(_plain), other], [], isEnabled: true);

        Assert.Equal(isGranted, granted.Count > 0);
    }

    [Theory]
    [InlineData("/sampan", "", "pay")]
    [InlineData("/staging", "", "pay@/staging")]
    [InlineData("/sampan", "staging-", "pay+staging-@/sampan")]
    [InlineData("/staging", "staging-", "pay+staging-@/staging")]
    public void Each_environment_has_its_own_role(string root, string prefix, string role) =>
        Assert.Equal(role, (_plain with { Root = root, TopicPrefix = prefix }).Role);

    [Theory]
    [InlineData("config/payroll")]
    [InlineData("saga/")]
    [InlineData("saga")]
    public void Other_keys_are_no_claims(string claim) => Assert.Null(DeclaredName.Parse(claim));

    [Fact]
    public void Claims_count_only_in_granted_roots_and_cannot_grow_a_role_forever()
    {
        var role = RoleOf(_plain with { Root = "/staging", Keys = ["claims/pay/"], User = "a/b" });
        var full = new AuthRole(
            "pay", [.. Enumerable.Range(0, NameClaimRules.PermissionsMax).Select(i => Allow($"{i}/"))]);

        Assert.Equal([("/staging", "pay"), ("/staging", "@a%2Fb")], NameClaimRules.ClaimantsOf(role));
        Assert.Empty(NameClaimRules.Grant(ClaimOf(new(DeclaredName.Saga, "salary")), [full], [], isEnabled: true));
    }

    private static Claim ClaimOf(DeclaredName name) => new("pay", "/sampan", "pay", name);

    private static AuthRole RoleOf(ServiceRights rights) => new(rights.Role, [.. rights.ListMissing([])]);

    private static Permission Allow(string prefix) => new()
    {
        Key = ByteString.CopyFromUtf8(prefix),
        RangeEnd = ByteString.CopyFrom(NameClaimRules.RangeOf(prefix).End.Span),
        PermType = Readwrite,
    };

    private static string AccessOf(AuthRole role, string key)
    {
        return (Allows(Read) ? "r" : string.Empty) + (Allows(Write) ? "w" : string.Empty);

        bool Allows(Permission.Types.Type type) =>
            role.RangesFor(type).Any(range => range.Contains(Encoding.UTF8.GetBytes(key)));
    }
}
