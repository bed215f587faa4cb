using System.IO.Pipes;

namespace Ordo.Benchmarks.Locks;

/// <summary>Measures the live objects of a child process, which reports their size through a named pipe.</summary>
/// <remarks>A member's heap metric includes garbage. This probe forces a full garbage collection first.</remarks>
internal static class HeapProbe
{
    private const string DirectoryVariable = "BENCHMARK_HEAP_PROBE_DIRECTORY";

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

    public static async Task<long> MeasureLiveBytesAsync(int processId, CancellationToken stop)
    {
        await using var pipe = new NamedPipeClientStream(GetPipeName(processId));
        await pipe.ConnectAsync(ConnectTimeout, stop);
        var reply = new byte[sizeof(long)];
        await pipe.ReadExactlyAsync(reply, stop);
        return BitConverter.ToInt64(reply);
    }

    private static void Listen()
    {
        using var pipe = new NamedPipeServerStream(GetPipeName(Environment.ProcessId));
        while (true)
        {
            pipe.WaitForConnection();
            pipe.Write(BitConverter.GetBytes(GC.GetTotalMemory(forceFullCollection: true)));
            pipe.Disconnect();
        }
    }

    private static string GetPipeName(int processId) => Path.Combine(PipeDirectory!, $"heap-{processId}");
}
