using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Ordo.Server.Metrics;

/// <summary>
/// What the process of a member takes, under the names that /metrics has had for it from the beginning.
/// </summary>
/// <remarks>The runtime's own meter tells nearly the same (<c>dotnet_process_cpu_time_seconds_total</c>). A program
/// with a member inside takes those: this meter is for /metrics alone.</remarks>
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
            "Processor time of the process."
        );
        meter.CreateObservableGauge(
            "process.resident_memory",
            () => Environment.WorkingSet,
            "By",
            "Resident memory of the process."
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
        meter.CreateObservableCounter(
            "dotnet.gc.pause",
            () => GC.GetTotalPauseDuration().TotalSeconds,
            "s",
            "How long collections stopped the process."
        );
        meter.CreateObservableGauge(
            "dotnet.gc.collections",
            () =>
                Enumerable
                    .Range(0, 3)
                    .Select(generation => new Measurement<int>(
                        GC.CollectionCount(generation),
                        new KeyValuePair<string, object?>("generation", $"{generation}")
                    )),
            description: "Collections since the process started."
        );
        return meter;
    }
}
