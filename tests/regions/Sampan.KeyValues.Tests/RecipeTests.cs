using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.KeyValues.Tests;

/// <summary>
/// Purpose: three designs that FoundationDB's manual teaches work here without a guard key, while several callers run
/// at once and regions are split inside their ranges.
/// </summary>
public sealed class RecipeTests
{
    private const int Callers = 6, ClassesMax = 5, Places = 2;

    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(1);

    private readonly Prng _prng = new(96);

    // Created within the test, whose synchronization context it removes.
    private ThreeRegions Three => field ??= new();

    [Fact]
    public async Task No_student_has_too_many_classes_and_no_class_too_many_students()
    {
        await Three.Store.WriteAsync(KeyWrite.Put("attends/old/1", ""), KeyWrite.Put("places/closed", "9"));
        await Three.Store.TransactAsync(async transaction =>
        {
            await transaction.DeletePrefixAsync("attends/");
            await transaction.DeletePrefixAsync("places/");
            Enumerable.Range(0, 10).ToList().ForEach(course => transaction.Put($"places/{course}", $"{Places}"));
        });
        var most = 0L;

        Run(AttendAsync, split: () => Three.Regions.Move(0, 3, "", "attends/1/5"));

        Assert.Equal(ClassesMax, most);
        var attended = await Three.Store.ScanKeysAsync("attends/").Select(key => $"{key}"[^1]).ToListAsync();
        Assert.Equal(
            Enumerable.Range(0, 10).Select(course => $"{Places - attended.Count(one => one == '0' + course)}"),
            await Three.Store.ScanAsync("places/").Select(one => $"{one.Value}").ToListAsync());

        // Two callers act for each student. A switch drops one class and takes another, or does neither.
        async Task AttendAsync(KeyValueStore store, int caller)
        {
            for (var i = 0; i < 15; i++)
            {
                var (student, drops, choice) = ($"attends/{caller / 2}/", _prng.Chance(1, 4), _prng.NextBelow(10));
                await store.TransactAsync(one => SwitchAsync(one, student, drops, choice), _limit);
                most = Math.Max(most, await store.CountAsync(student, ReadConsistency.Snapshot));
            }
        }
    }

    [Fact]
    public async Task Each_listing_of_an_index_has_each_user_once()
    {
        const int Users = 150;
        await Three.Store.WriteAsync([.. Enumerable.Range(0, Users).SelectMany(user => (KeyWrite[])
            [KeyWrite.Put($"person/{user}", $"{user % 10}"), KeyWrite.Put($"zip/{user % 10}/{user}", "")])]);

        Run(
            async (store, caller) =>
            {
                for (var i = 0; i < 12; i++)
                {
                    await (caller < 4 ? MoveAsync(store) : ListAsync(store, isSnapshot: caller == 4));
                }
            },
            split: () => Three.Regions.Move(2, 3, "zip/5", end: null));

        async Task MoveAsync(KeyValueStore store)
        {
            var (user, zip) = (_prng.NextBelow(Users), _prng.NextBelow(10));
            await store.TransactAsync(
                async transaction =>
                {
                    transaction.Delete($"zip/{(await transaction.GetAsync($"person/{user}"))?.Value}/{user}");
                    transaction.Put($"person/{user}", $"{zip}");
                    transaction.Put($"zip/{zip}/{user}", "");
                },
                _limit);
        }

        static async Task ListAsync(KeyValueStore store, bool isSnapshot)
        {
            var entries = isSnapshot
                ? await store.ScanKeysAsync("zip/", ReadConsistency.Snapshot).ToListAsync()
                : await store.TransactAsync(_ => store.ScanKeysAsync("zip/").ToListAsync().AsTask(), _limit);
            Assert.Equal((Users, Users), (entries.Count, entries.DistinctBy(key => $"{key}"[6..]).Count()));
        }
    }

    [Fact]
    public async Task Queue_returns_each_item_once_and_in_the_order_of_its_producer()
    {
        const int Items = 15;
        var taken = 0;

        Run(
            async (store, caller) =>
            {
                for (var i = 0; caller < 3 && i < Items; i++)
                {
                    await store.TransactAsync(one => EnqueueAsync(one, $"{caller}:{i:D2}"), _limit);
                }

                while (caller >= 3 && taken < 3 * Items)
                {
                    var hasTaken = await store.TransactAsync(DequeueAsync, _limit);
                    taken += hasTaken ? 1 : 0;
                }
            },
            split: () => Three.Regions.Move(2, 3, "queue/0002", end: null));

        var order = $"{(await Three.Store.GetAsync("done"))?.Value}".Split(' ')[..^1];
        Assert.Equal(
            from producer in "012" from item in Enumerable.Range(0, Items) select $"{producer}:{item:D2}",
            order.OrderBy(item => item[0]));
    }

    private static async Task SwitchAsync(KeyTransaction transaction, string student, bool drops, int choice)
    {
        var open = await transaction.ScanAsync("places/").Where(one => Limits.ParseNumber(one.Value) > 0).ToListAsync();
        var course = open.Count == 0 ? default(char?) : $"{open[choice % open.Count].Key}"[^1];
        if (course is null || await transaction.GetAsync($"{student}{course}") is not null)
        {
            return;
        }

        if (drops && await transaction.ScanAsync(student).FirstOrDefaultAsync() is { } old)
        {
            transaction.Delete(old.Key);
            transaction.Add($"places/{$"{old.Key}"[^1]}", 1);
        }

        if (await transaction.CountAsync(student) < ClassesMax)
        {
            transaction.Put($"{student}{course}", "");
            transaction.Add($"places/{course}", -1);
        }
    }

    private static async Task EnqueueAsync(KeyTransaction transaction, string item)
    {
        var last = await transaction.ScanBackAsync("queue/").FirstOrDefaultAsync();
        var position = last is null ? 0 : Limits.ParseNumber(last.Key.Memory["queue/".Length..]) + 1;
        transaction.Put($"queue/{position:D4}", item);
    }

    private static async Task<bool> DequeueAsync(KeyTransaction transaction)
    {
        if (await transaction.ScanAsync("queue/").FirstOrDefaultAsync() is not { } first)
        {
            return false;
        }

        transaction.Delete(first.Key);
        transaction.Write(KeyWrite.Append("done", $"{first.Value} "));
        return true;
    }

    // Each caller has another distance to the regions, so their requests overlap in many ways.
    private void Run(Func<KeyValueStore, int, Task> caller, Action split)
    {
        var all = Task.WhenAll(Enumerable.Range(0, Callers).Select(
            number => caller(Three.NewStore(Three.Time, TimeSpan.FromMilliseconds(1 + (number % 3))), number)));
        Three.Step(40);
        split();
        for (var i = 0; i < 600 && !all.IsCompleted; i++)
        {
            Three.Step(100);
        }

        Three.Step(100);
        Assert.Null(all.Exception);
        Assert.True(all.IsCompleted);
    }
}
