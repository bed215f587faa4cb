using System.CommandLine;
using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Ordo.Workers.Benchmarks;

// The commands tcp, grpc and zmq measure a transport. Any other arguments go to the arithmetic benchmarks.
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

// Run in process, because the default toolchain does not support this repository's build output path.
BenchmarkSwitcher
    .FromAssembly(typeof(Program).Assembly)
    .Run(
        args.Length > 0 ? args : ["--filter", "*"],
        DefaultConfig
            .Instance.AddJob(Job.ShortRun.WithToolchain(InProcessEmitToolchain.Instance))
            .AddColumn(StatisticColumn.OperationsPerSecond)
    );
return 0;
