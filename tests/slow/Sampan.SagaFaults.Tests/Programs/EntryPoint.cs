using Sampan.SagaFaults.Tests.Registrations;

namespace Sampan.SagaFaults.Tests.Programs;

/// <summary>Selects a program: a bank, an instance of an application with sagas, or the measurements.</summary>
internal static class EntryPoint
{
    public static Task Main(string[] arguments) => arguments switch
    {
        ["bank", var database] => BankProgram.RunAsync(database),
        ["transfers", var calls, .. var settings] => TransferProgram.RunAsync(calls, settings),
        ["registrations", var address, var other, var database, .. var settings] =>
            RegistrationProgram.RunAsync(address, other, database, settings),
        ["figures"] => Figures.MeasureAsync(),
        _ => throw new ArgumentException("expected figures, bank, transfers or registrations", nameof(arguments)),
    };
}
