using Microsoft.EntityFrameworkCore;

namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>The database of the application. Its model has nothing of Sampan.</summary>
internal sealed class EventContext(DbContextOptions<EventContext> options) : DbContext(options)
{
    /// <summary>The registrations that have committed.</summary>
    public DbSet<Registration> Registrations => Set<Registration>();

    /// <summary>The effects of all handlers and steps.</summary>
    public DbSet<Effect> Effects => Set<Effect>();

    /// <summary>The only hall.</summary>
    public DbSet<Hall> Halls => Set<Hall>();

    /// <summary>Adds an effect, which the next save stores.</summary>
    public void Record(string registration, string name) =>
        Effects.Add(new Effect { Registration = registration, Name = name });

    /// <inheritdoc/>
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Registration>().HasIndex(registration => registration.Attendee).IsUnique();
        modelBuilder.Entity<Hall>().HasData(new Hall { Id = 1 });
    }
}
