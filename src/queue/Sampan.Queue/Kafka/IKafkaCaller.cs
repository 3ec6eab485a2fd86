namespace Sampan.Queue.Kafka;

/// <summary>The user of one connection. Any thread.</summary>
internal interface IKafkaCaller
{
    /// <summary>The name from the login or the certificate, also before the users are enabled; else empty.</summary>
    string User { get; }

    /// <summary>
    /// Waits until this member knows whether the cluster has users. Throws a
    /// <see cref="MultiRaft.Abstractions.RaftException"/> if it cannot find out.
    /// </summary>
    Task WaitForUsersAsync(CancellationToken cancellation);

    /// <summary>
    /// Returns the current rights; null if the cluster has users and the caller is none of them. This includes a caller
    /// whose user was deleted or got another password after the login.
    /// </summary>
    KafkaRights? FindRights();

    /// <summary>Makes the caller this user, if the password is correct. Without users, every login succeeds.</summary>
    Task<bool> LogInAsync(string name, string password, CancellationToken cancellation);
}
