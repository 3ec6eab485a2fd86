using System.Runtime.CompilerServices;
using Sampan.Messaging;

namespace Sampan.TestSupport;

/// <summary>
/// Makes the Kafka clients of tests and benchmarks load the packaged librdkafka. Directory.Build.targets adds this file
/// to each of their projects that references Confluent.Kafka.
/// </summary>
internal static class PackagedKafka
{
    /// <summary>The variable of a process in which the product itself must select the library.</summary>
    public const string OffVariable = "TEST_KAFKA_LIBRARY_OF_PRODUCT";

    [ModuleInitializer]
    public static void Prefer()
    {
        if (Environment.GetEnvironmentVariable(OffVariable) is null)
        {
            KafkaLibrary.PreferPackaged();
        }
    }
}
