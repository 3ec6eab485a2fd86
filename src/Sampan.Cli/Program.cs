using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Dev;
using Sampan.Io;

using var signals = new Signals(isChild: args is [DevStoreCommand.Name, ..], new BootTimeProvider());
var configuration = new InvocationConfiguration
{
    // The code above handles signals. The library would end the process after a timeout, but stopping a store can take
    // longer.
    ProcessTerminationTimeout = null,
};
return await SampanCommand.RunAsync(args, configuration, signals.Token);
