using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Ordo.Server.Metrics;

/// <summary>Measures the CPU and memory usage of the process, under the names that Ordo documents.</summary>
/// <remarks>
/// The .NET runtime has similar metrics, such as <c>dotnet_process_cpu_time_seconds_total</c>. An application that
/// embeds a member should use those.
/// </remarks>
internal static class ProcessMetrics
{
    private static readonly Meter Meter = CreateMeter();

    public static string MeterName => Meter.Name;

    private static Meter CreateMeter()
    {
        var meter = new Meter("Ordo.Process");
        meter.CreateObservableCounter(
            "process.cpu",
            () => Environment.CpuUsage.TotalTime.TotalSeconds,
            "s",
            "Processor time that the process has used, in seconds."
        );
        meter.CreateObservableGauge(
            "process.resident_memory",
            () => Environment.WorkingSet,
            "By",
            "Resident memory of the process, in bytes."
        );
        using var process = Process.GetCurrentProcess();
        var start = new DateTimeOffset(process.StartTime).ToUnixTimeSeconds();
        meter.CreateObservableGauge(
            "process.start_time",
            () => start,
            "s",
            "When the process started, in Unix seconds."
        );
        meter.CreateObservableCounter(
            "dotnet.gc.allocated",
            () => GC.GetTotalAllocatedBytes(),
            "By",
            "Bytes allocated since the process started."
        );
        meter.CreateObservableGauge(
            "dotnet.gc.heap",
            () => GC.GetTotalMemory(forceFullCollection: false),
            "By",
            "Bytes in the managed heap."
        );
        return meter;
    }
}
