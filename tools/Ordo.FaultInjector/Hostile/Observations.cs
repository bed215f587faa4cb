using System.Collections.Concurrent;
using Ordo.Client;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Collects and judges what was measured during one attack. It is thread-safe.</summary>
internal sealed class Observations
{
    private const string WaitChecker = "wait";
    private const string ElectionChecker = "no-election";

    /// <summary>A flood may slow the victim down, but not beyond the default timeout of a client.</summary>
    public static readonly TimeSpan MaxWait = new OrdoClientOptions().Timeout;

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, string> _findings = new();
    private readonly Dictionary<string, TimeSpan> _worstWaits = [];
    private string? _lastError;
    private double? _firstTerm;
    private int _peakResidentMib;

    /// <summary>The message of each checker that has failed.</summary>
    public IReadOnlyDictionary<string, string> Findings => _findings;

    /// <summary>Whether anything worse than a long wait or an election has happened.</summary>
    public bool HasDamage => _findings.Keys.Any(checker => checker is not (WaitChecker or ElectionChecker));

    /// <summary>Whether a wait was so long that the members may still be busy during the next attack.</summary>
    public bool HasOutage => _findings.ContainsKey(WaitChecker);

    /// <summary>The largest heap of any member, including its garbage.</summary>
    public int PeakHeapMib { get; private set; }

    public void Report(string checker, string message) => _findings.TryAdd(checker, message);

    /// <param name="error">The last error that made the client retry, if there was one.</param>
    public void AddWait(string activity, TimeSpan wait, string? error)
    {
        lock (_lock)
        {
            if (wait > _worstWaits.GetValueOrDefault(activity))
            {
                _worstWaits[activity] = wait;
            }

            if (wait > MaxWait)
            {
                _lastError = error ?? _lastError;
                var waits = _worstWaits.Where(worst => worst.Value > MaxWait).Select(Format);
                _findings[WaitChecker] = $"The victim waited {string.Join(", ", waits)}. {_lastError}".TrimEnd();
            }
        }
    }

    public void AddMetrics(IReadOnlyDictionary<string, double> metrics)
    {
        const int Mib = 1 << 20;
        lock (_lock)
        {
            PeakHeapMib = Math.Max(PeakHeapMib, (int)(metrics["dotnet_gc_heap_bytes"] / Mib));
            _peakResidentMib = Math.Max(_peakResidentMib, (int)(metrics["process_resident_memory_bytes"] / Mib));
            var term = metrics.GetValueOrDefault("ordo_term");
            _firstTerm ??= term;
            if (term > _firstTerm)
            {
                Report(ElectionChecker, $"The term rose from {_firstTerm} to {term}.");
            }
        }
    }

    public override string ToString()
    {
        lock (_lock)
        {
            var wait = _worstWaits.Count == 0 ? "unknown" : Format(_worstWaits.MaxBy(worst => worst.Value));
            return $"wait {wait}, heap {PeakHeapMib} MiB, resident {_peakResidentMib} MiB";
        }
    }

    private static string Format(KeyValuePair<string, TimeSpan> wait) => $"{wait.Value.TotalSeconds:F2} s ({wait.Key})";
}
