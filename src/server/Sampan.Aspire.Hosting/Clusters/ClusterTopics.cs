using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Aspire.Hosting.Clusters;

/// <summary>
/// The topics that an AppHost has added and that may not exist yet. It sends Kafka's request CreateTopics in version 1
/// itself, because a Kafka client would add a native library to each AppHost. Any thread.
/// </summary>
internal sealed class ClusterTopics
{
    private const int NameLengthMax = 249;
    private const int PartitionsMax = 10_000;
    private const short CreateTopics = 19;
    private const short AlreadyExists = 36;
    private const int TimeoutMilliseconds = 30_000;

    private readonly ConcurrentDictionary<string, int> _missing = new(StringComparer.Ordinal);

    /// <summary>Adds a topic. Throws an <see cref="ArgumentException"/> if the cluster would refuse it.</summary>
    public void Add(string name, int partitions)
    {
        if (name.Length is 0 or > NameLengthMax || name is "." or ".."
            || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-'))
        {
            throw new ArgumentException(
                $"\"{name}\" is not the name of a topic: use 1 to {NameLengthMax} ASCII letters, digits, dots, hyphens "
                + "and underscores.",
                nameof(name));
        }

        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(partitions);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(partitions, PartitionsMax);
        if (!_missing.TryAdd(name, partitions))
        {
            throw new ArgumentException($"The topic \"{name}\" was already added.", nameof(name));
        }
    }

    /// <summary>Creates the topics through the member at this port. Returns null, or why one is missing.</summary>
    public async Task<string?> CreateAsync(int port, CancellationToken cancellation)
    {
        foreach (var (name, partitions) in _missing)
        {
            string? problem;
            try
            {
                var response = await SendAsync(port, Encode(name, partitions), cancellation).ConfigureAwait(false);
                problem = ProblemIn(response);
            }
            catch (IOException exception)
            {
                problem = exception.Message;
            }
            catch (SocketException exception)
            {
                problem = exception.Message;
            }

            if (problem is not null)
            {
                return $"The topic {name} is not created yet: {problem}";
            }

            _missing.TryRemove(name, out _);
        }

        return null;
    }

    private static async Task<byte[]> SendAsync(int port, byte[] request, CancellationToken cancellation)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, cancellation).ConfigureAwait(false);
        var stream = client.GetStream();
        await stream.WriteAsync(request, cancellation).ConfigureAwait(false);
        var length = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(length, cancellation).ConfigureAwait(false);
        var response = BinaryPrimitives.ReadInt32BigEndian(length) is > 0 and <= short.MaxValue and var bytes
            ? new byte[bytes]
            : throw new IOException($"the program at port {port} does not answer in Kafka's protocol");
        await stream.ReadExactlyAsync(response, cancellation).ConfigureAwait(false);
        return response;
    }

    private static byte[] Encode(string name, int partitions)
    {
        byte[] request =
        [
            .. Short(CreateTopics), .. Short(1), .. Int(0), .. Short(-1), // Version, correlation ID, no client ID.
            .. Int(1), .. Short((short)name.Length), .. Encoding.ASCII.GetBytes(name), .. Int(partitions),
            .. Short(-1), .. Int(0), .. Int(0), // The default number of replicas, no assignments, no settings.
            .. Int(TimeoutMilliseconds), 0, // The request does not only validate.
        ];
        return [.. Int(request.Length), .. request];

        static byte[] Short(short value) => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(value));

        static byte[] Int(int value) => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(value));
    }

    // The response has the correlation ID, the number of topics, and the name, error code and error text of the topic.
    private static string? ProblemIn(ReadOnlySpan<byte> response)
    {
        var topic = response[(2 * sizeof(int))..];
        var error = topic[(sizeof(short) + BinaryPrimitives.ReadInt16BigEndian(topic))..];
        var code = BinaryPrimitives.ReadInt16BigEndian(error);
        return code is 0 or AlreadyExists
            ? null
            : $"{Encoding.UTF8.GetString(error[(2 * sizeof(short))..])} (error {code})";
    }
}
