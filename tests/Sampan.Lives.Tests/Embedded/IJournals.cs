using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>The calls of an application to its groups, whose journals are all in memory or all on disk.</summary>
internal interface IJournals
{
    static IJournals InMemory => new Of<Journal>();

    static IJournals OnDisk => new Of<DiskJournal>();

    void Declare(SampanGroups groups, ulong version);

    ValueTask<int> AppendAsync(SampanStore store, ulong group, int number, CancellationToken cancellation);

    ValueTask<int> AppendAsync(SampanStore store, ulong group, int number, CommandId id);

    ValueTask<T> ReadAsync<T>(SampanStore store, ulong group, Func<Journal, T> read);

    IRaftGroup RaftOf(SampanStore store, ulong group);

    Task CreateAsync(SampanStore store, ulong group, ulong[] voters);

    Task DeleteAsync(SampanStore store, ulong group);

    private sealed class Of<TJournal> : IJournals
        where TJournal : Journal, new()
    {
        public void Declare(SampanGroups groups, ulong version)
        {
            groups.AddGroups<TJournal>(Instance.FirstTenant, 999).Command<Journal.Append>("append");
            for (var group = 1UL; group <= version; group++)
            {
                groups.AddGroup<TJournal>(group).Command<Journal.Append>("append");
            }
        }

        public ValueTask<int> AppendAsync(SampanStore store, ulong group, int number, CancellationToken cancellation) =>
            store.Group<TJournal>(group).ProposeAsync(new Journal.Append(number), cancellation);

        public ValueTask<int> AppendAsync(SampanStore store, ulong group, int number, CommandId id) =>
            store.Group<TJournal>(group).ProposeAsync(new Journal.Append(number), id);

        public ValueTask<T> ReadAsync<T>(SampanStore store, ulong group, Func<Journal, T> read) =>
            store.Group<TJournal>(group).ReadAsync(read);

        public IRaftGroup RaftOf(SampanStore store, ulong group) => store.Group<TJournal>(group).Raft;

        public Task CreateAsync(SampanStore store, ulong group, ulong[] voters) =>
            store.Groups<TJournal>().CreateAsync(group, voters);

        public Task DeleteAsync(SampanStore store, ulong group) => store.Groups<TJournal>().DeleteAsync(group);
    }
}
