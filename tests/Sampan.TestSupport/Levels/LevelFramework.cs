using Xunit.Abstractions;
using Xunit.Sdk;

namespace Sampan.TestSupport.Levels;

/// <summary>
/// xUnit, which also gives the trait <c>Level=Slow</c> to each test case that needs other programs. A trait attribute
/// cannot do this, because it applies to all cases of a theory: also to the case with Sampan next to the one with etcd.
/// </summary>
public sealed class LevelFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    /// <inheritdoc/>
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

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
            if (message is ITestCaseDiscoveryMessage { TestCase: var found }
                && Array.Exists(attributes, attribute => attribute.NeedsPrograms(found.TestMethodArguments ?? [])))
            {
                found.Traits.TryAdd("Level", ["Slow"]);
            }

            return inner.QueueMessage(message);
        }

        public void Dispose()
        {
        }
    }
}
