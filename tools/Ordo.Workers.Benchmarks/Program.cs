using System.CommandLine;
using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Ordo.Workers.Benchmarks;

// What a transport carries: tcp, grpc or zmq. Everything else is about the arithmetic.
var transports = new RootCommand("Measures the transports of the workers.")
{
    BenchTcpCommand.Create(),
    BenchGrpcCommand.Create(),
    BenchZmqCommand.Create(),
};
if (args.Length > 0 && transports.Subcommands.Any(transport => transport.Name == args[0]))
{
    return transports.Parse(args).Invoke();
}

// In this process: the generated projects of the default toolchain do not know where this repository builds to.
BenchmarkSwitcher
    .FromAssembly(typeof(Program).Assembly)
    .Run(
        args.Length > 0 ? args : ["--filter", "*"],
        DefaultConfig
            .Instance.AddJob(Job.ShortRun.WithToolchain(InProcessEmitToolchain.Instance))
            .AddColumn(StatisticColumn.OperationsPerSecond)
    );
return 0;
