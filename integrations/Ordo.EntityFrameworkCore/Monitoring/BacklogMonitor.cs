using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Ordo.EntityFrameworkCore;

/// <summary>Measures the backlog of one context type, and reports it as a health check and as metrics.</summary>
internal sealed partial class BacklogMonitor : IHealthCheck
{
    private const string MeterName = "Ordo.EntityFrameworkCore";
    private const int MaxConcurrentDatabases = 8;

    private static readonly TimeSpan MaxHealthyAge = TimeSpan.FromMinutes(1);

    private readonly Numberer _numberer;
    private readonly ILogger _logger;
    private volatile Backlog _backlog = new([], Failure: null);

    public BacklogMonitor(Numberer numberer, IMeterFactory meters, ILogger<BacklogMonitor> logger)
    {
        _numberer = numberer;
        _logger = logger;

        var meter = meters.Create(MeterName);
        var context = new KeyValuePair<string, object?>("context", numberer.Settings.ContextType.Name);
        meter.CreateObservableGauge(
            "ordo.numbering.pending.age",
            () => new Measurement<double>(GetPendingAge(_backlog).TotalSeconds, context),
            "s",
            "The age of the oldest pending document, or 0 if there is none."
        );
        meter.CreateObservableGauge(
            "ordo.numbering.pending",
            () => new Measurement<long>(_backlog.Count(NumberState.Pending), context),
            "{document}",
            "The number of documents that wait for their number."
        );
        meter.CreateObservableGauge(
            "ordo.numbering.rejected",
            () => new Measurement<long>(_backlog.Count(NumberState.Rejected), context),
            "{document}",
            "The number of documents that wait for a correction."
        );
    }

    /// <summary>Reads the backlog. A database that cannot be read keeps its last known documents.</summary>
    public async Task<Backlog> MeasureAsync(CancellationToken cancellationToken)
    {
        var previous = _backlog;
        try
        {
            var parts = new ConcurrentQueue<Backlog>();
            var tenants = await _numberer.ListTenantsAsync(cancellationToken).ConfigureAwait(false);
            var options = new ParallelOptions
            {
                MaxDegreeOfParallelism = MaxConcurrentDatabases,
                CancellationToken = cancellationToken,
            };
            await Parallel
                .ForEachAsync(tenants, options, async (tenant, token) =>
                    parts.Enqueue(await ReadAsync(tenant, token).ConfigureAwait(false))
                )
                .ConfigureAwait(false);
            _backlog = new Backlog([.. parts.SelectMany(part => part.Groups)], parts.Min(part => part.Failure));
        }
        catch (Exception error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _backlog = previous with { Failure = $"Failed to list the tenants: {error.Message}" };
        }

        if (_backlog.Failure is { } failure && failure != previous.Failure)
        {
            LogFailure(failure);
        }

        return _backlog;
    }

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var backlog = _backlog;
        var data = new Dictionary<string, object>(StringComparer.Ordinal)
        {
            ["pending"] = backlog.Count(NumberState.Pending),
            ["pendingAge"] = GetPendingAge(backlog),
            ["rejected"] = backlog.Count(NumberState.Rejected),
        };
        var problems = string.Join(' ', FindProblems(backlog));
        return Task.FromResult(
            problems.Length == 0
                ? HealthCheckResult.Healthy(data: data)
                : new HealthCheckResult(context.Registration.FailureStatus, problems, data: data)
        );
    }

    private IEnumerable<string> FindProblems(Backlog backlog)
    {
        if (backlog.Failure is not null)
        {
            yield return backlog.Failure;
        }

        var age = GetPendingAge(backlog);
        if (age > MaxHealthyAge && backlog.FindOldest(NumberState.Pending) is { } pending)
        {
            yield return $"A document of '{pending.Sequence}' has been pending for {age.TotalSeconds:F0} s.";
            if (pending.Error is not null)
            {
                yield return pending.Error;
            }
        }

        if (backlog.FindOldest(NumberState.Rejected) is { } rejected)
        {
            yield return $"A rejected document of '{rejected.Sequence}' needs a correction. {rejected.Error}";
        }
    }

    private TimeSpan GetPendingAge(Backlog backlog) =>
        backlog.FindOldest(NumberState.Pending) is { } oldest
            ? TimeSpan.FromMicroseconds(Math.Max(0, _numberer.Timestamps.Now - oldest.OldestTimestamp))
            : TimeSpan.Zero;

    private async Task<Backlog> ReadAsync(string? tenant, CancellationToken cancellationToken)
    {
        var store = _numberer.OpenStore(tenant);
        await using var disposal = store.ConfigureAwait(false);
        try
        {
            var groups = await store
                .Context.QueryRecordsAsync(QueryGroups)
                .Select(group => group with { Tenant = tenant })
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
            return new Backlog(groups, Failure: null);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            return new Backlog(
                [.. _backlog.Groups.Where(group => group.Tenant == tenant)],
                $"Failed to read the pending documents of {_numberer.Settings.Describe(tenant)}: {error.Message}"
            );
        }
    }

    private static IQueryable<Backlog.Group> QueryGroups(IQueryable<NumberingRecord> rows) =>
        rows.Where(row => row.State == NumberState.Pending || row.State == NumberState.Rejected)
            .GroupBy(row => new { row.State, row.Sequence })
            .Select(group => new Backlog.Group(
                group.Key.Sequence!,
                group.Key.State,
                group.LongCount(),
                group.Min(row => row.Timestamp),
                group.Max(row => row.Error)
            ));

    [LoggerMessage(LogLevel.Warning, "{Failure}")]
    private partial void LogFailure(string failure);
}
