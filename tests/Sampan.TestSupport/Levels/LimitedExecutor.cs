using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Sampan.TestSupport.Levels;

/// <summary>
/// Runs tests with <see cref="TestLevel.TimeLimit"/>, unless a debugger is attached. An asynchronous test that exceeds
/// the limit fails alone. A blocked thread or a fixture cannot be abandoned, so it ends the test process.
/// </summary>
internal sealed class LimitedExecutor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
    : XunitTestFrameworkExecutor(name, sources, diagnostics)
{
    protected override void RunTestCases(
        IEnumerable<IXunitTestCase> testCases,
        IMessageSink executionMessageSink,
        ITestFrameworkExecutionOptions executionOptions)
    {
        if (Debugger.IsAttached)
        {
            base.RunTestCases(testCases, executionMessageSink, executionOptions);
            return;
        }

        // xUnit has no default for this property, and its setter is protected.
        var timeout = typeof(XunitTestCase).GetProperty(nameof(XunitTestCase.Timeout));
        Assert.NotNull(timeout);
        var tests = testCases.ToList();
        foreach (var test in tests.OfType<XunitTestCase>())
        {
            if (test.Timeout == 0 && test.Method.ToRuntimeMethod().ReturnType == typeof(Task))
            {
                timeout.SetValue(test, (int)TestLevel.TimeLimit.TotalMilliseconds);
            }
        }

        var watchdog = new Watchdog(executionMessageSink);
        DisposalTracker.Add(watchdog);
        base.RunTestCases(tests, watchdog, executionOptions);
    }

    private sealed class Watchdog : Xunit.LongLivedMarshalByRefObject, IMessageSink, IDisposable
    {
        private readonly TimeSpan _limit = TestLevel.TimeLimit + TimeSpan.FromMinutes(1);
        private readonly IMessageSink _inner;
        private readonly ITimer _timer;

        // The last step that each running collection has begun.
        private readonly ConcurrentDictionary<Guid, string> _steps = [];

        public Watchdog(IMessageSink inner)
        {
            _inner = inner;
            _timer = TimeProvider.System.CreateTimer(_ => Abort(), state: null, _limit, Timeout.InfiniteTimeSpan);
        }

        public bool OnMessage(IMessageSinkMessage message)
        {
            switch (message)
            {
                case ITestCollectionStarting collection:
                    _steps[collection.TestCollection.UniqueID] = collection.TestCollection.DisplayName;
                    break;
                case ITestClassStarting type:
                    _steps[type.TestCollection.UniqueID] = type.TestClass.Class.Name;
                    break;
                case ITestStarting test:
                    _steps[test.TestCollection.UniqueID] = test.Test.DisplayName;
                    _timer.Change(_limit, Timeout.InfiniteTimeSpan);
                    break;
                case ITestCollectionFinished collection:
                    _steps.TryRemove(collection.TestCollection.UniqueID, out _);
                    break;
                case ITestAssemblyFinished:
                    Dispose();
                    break;
            }

            return _inner.OnMessage(message);
        }

        public void Dispose() => _timer.Dispose();

        private void Abort() => Environment.FailFast(
            $"No test has begun for {_limit}. These tests or their fixtures hang: {string.Join(", ", _steps.Values)}");
    }
}
