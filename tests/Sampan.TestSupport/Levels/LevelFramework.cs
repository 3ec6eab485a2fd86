using System.Net;
using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Sampan.TestSupport.Levels;

/// <summary>
/// xUnit, which finds only the tests up to the <see cref="TestLevel"/> of this run, and limits their time. It gives the
/// trait <c>Level=Slow</c> to each test case that needs other programs, and moves the case with etcd to the nightly
/// part <c>services</c> if the test also runs with Sampan. A trait attribute cannot do this, because it applies to all
/// cases of a theory.
/// </summary>
public sealed class LevelFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    /// <inheritdoc/>
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

    /// <inheritdoc/>
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName)
    {
        // Tests call only this machine, which a developer's proxy cannot reach.
        HttpClient.DefaultProxy = new WebProxy();
        return new LimitedExecutor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);
    }

    private sealed class Discoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink sink)
        : XunitTestFrameworkDiscoverer(assembly, sources, sink)
    {
        protected override bool FindTestsForMethod(
            ITestMethod testMethod,
            bool includeSourceInformation,
            IMessageBus messageBus,
            ITestFrameworkDiscoveryOptions discoveryOptions)
        {
            var attributes = testMethod.Method.ToRuntimeMethod().GetCustomAttributes(typeof(INeedsPrograms), true);
            using var marking = new MarkingBus(messageBus, [.. attributes.Cast<INeedsPrograms>()]);
            return base.FindTestsForMethod(testMethod, includeSourceInformation, marking, discoveryOptions);
        }
    }

    private sealed class MarkingBus(IMessageBus inner, INeedsPrograms[] attributes) : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is not ITestCaseDiscoveryMessage { TestCase: var found })
            {
                return inner.QueueMessage(message);
            }

            var levels = found.Traits.GetValueOrDefault("Level") ?? [];
            var arguments = found.TestMethodArguments ?? [];
            if (attributes.Length > 1 && Array.Exists(attributes, attribute => attribute.IsOnEtcd(arguments)))
            {
                levels = found.Traits["Level"] = ["Nightly"];
                found.Traits["Part"] = ["services"];
            }
            else if (Array.Exists(attributes, attribute => attribute.NeedsPrograms(arguments)))
            {
                levels = found.Traits["Level"] = [.. levels.Union(["Slow"], StringComparer.Ordinal)];
            }

            return !levels.TrueForAll(TestLevel.Includes) || inner.QueueMessage(message);
        }

        public void Dispose()
        {
        }
    }
}
