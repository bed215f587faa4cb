using System.Diagnostics;
using System.IO.Pipes;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Benchmarks;

internal enum ProcessMetric
{
    /// <summary>The CPU time so far. Linux reports that of another process only in steps of 10 ms.</summary>
    CpuMicroseconds,

    /// <summary>The value of <see cref="MessageCounter"/>.</summary>
    Messages,
}

/// <summary>Reads the metrics of a child process, which reports them through a named pipe.</summary>
internal static class ProcessProbe
{
    private const string DirectoryVariable = "BENCHMARK_PROBE_DIRECTORY";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);

    private static string? PipeDirectory => Environment.GetEnvironmentVariable(DirectoryVariable);

    public static void EnableInChildProcesses(string directory) =>
        Environment.SetEnvironmentVariable(DirectoryVariable, directory);

    /// <summary>Answers probes until this process exits, if its parent has enabled them.</summary>
    public static void ListenIfEnabled()
    {
        if (PipeDirectory is not null)
        {
            new Thread(Listen) { IsBackground = true }.Start();
        }
    }

    public static async Task<long> ReadAsync(int processId, ProcessMetric metric, CancellationToken stop)
    {
        await using var pipe = new NamedPipeClientStream(GetPipeName(processId));
        await pipe.ConnectAsync(ConnectTimeout, stop);
        pipe.WriteByte((byte)metric);
        var reply = new byte[sizeof(long)];
        await pipe.ReadExactlyAsync(reply, CancellationToken.None); // Closing early would fail the child's write.
        return BitConverter.ToInt64(reply);
    }

    private static void Listen()
    {
        using var pipe = new NamedPipeServerStream(GetPipeName(Environment.ProcessId));
        while (true)
        {
            pipe.WaitForConnection();
            pipe.Write(BitConverter.GetBytes(Measure((ProcessMetric)pipe.ReadByte())));
            pipe.Disconnect();
        }
    }

    private static long Measure(ProcessMetric metric) =>
        metric switch
        {
            ProcessMetric.CpuMicroseconds => (long)Environment.CpuUsage.TotalTime.TotalMicroseconds,
            ProcessMetric.Messages => MessageCounter.Count,
            _ => throw new UnreachableException($"Unknown metric {metric}."),
        };

    private static string GetPipeName(int processId) => Path.Combine(PipeDirectory!, $"probe-{processId}");
}
