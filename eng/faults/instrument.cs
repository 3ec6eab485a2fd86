#:package Mono.Cecil@0.11.6
#:property PublishAot=false

// Inserts a call of Coverage.Hit at every place where the control flow branches or joins, in copies of Sampan's
// libraries: `dotnet run eng/faults/instrument.cs -- DIR`. eng/faults/fuzz calls it.

using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

var folder = args[0];
var resolver = new DefaultAssemblyResolver();
resolver.AddSearchDirectory(folder);
resolver.AddSearchDirectory(Path.GetDirectoryName(typeof(object).Assembly.Location));
using var tests = AssemblyDefinition.ReadAssembly(Path.Combine(folder, "Sampan.Fuzz.Tests.dll"));
var hit = tests.MainModule.GetType("Sampan.Fuzz.Tests.Coverage").Methods.Single(method => method.Name == "Hit");

// The numbers of the places. They are equal for the same code.
var numbers = new Random(1);
string[] projects = ["Base", "Transport", "Storage", "Grpc", "Etcd.Machine", "Queue", "Queue.Machine"];
foreach (var project in projects)
{
    var path = Path.Combine(folder, $"Sampan.{project}.dll");
    using var assembly = AssemblyDefinition.ReadAssembly(
        path, new ReaderParameters { AssemblyResolver = resolver, InMemory = true });
    var call = assembly.MainModule.ImportReference(hit);
    var count = assembly.MainModule.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody)
        .Sum(method => Instrument(method.Body, call));
    assembly.Write(path);
    Console.WriteLine($"{count,6} places in Sampan.{project}");
}

int Instrument(MethodBody body, MethodReference call)
{
    // Use the long forms of branches, because the distances increase.
    body.SimplifyMacros();
    var places = new HashSet<Instruction> { body.Instructions[0] };
    foreach (var instruction in body.Instructions)
    {
        Instruction[] targets = instruction.Operand switch
        {
            Instruction target => [target],
            Instruction[] several => several,
            _ => [],
        };
        places.UnionWith(targets);
        if (targets.Length > 0 && instruction.OpCode.FlowControl == FlowControl.Cond_Branch)
        {
            places.Add(instruction.Next);
        }
    }

    var processor = body.GetILProcessor();
    foreach (var place in places)
    {
        // The instruction at this place becomes the first new one. So all references to it, from branches and the
        // bounds of handlers, stay correct.
        var moved = processor.Create(OpCodes.Nop);
        (moved.OpCode, moved.Operand) = (place.OpCode, place.Operand);
        (place.OpCode, place.Operand) = (OpCodes.Ldc_I4, numbers.Next(1 << 16));
        processor.InsertAfter(place, moved);
        processor.InsertAfter(place, processor.Create(OpCodes.Call, call));
    }

    body.OptimizeMacros();
    return places.Count;
}
