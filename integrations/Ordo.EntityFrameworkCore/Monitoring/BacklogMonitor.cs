using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Ordo.EntityFrameworkCore;

/// <summary>Measures the backlog of one context type, and reports it as a health check and as metrics.</summary>
internal sealed partial class BacklogMonitor : IHealthCheck
{
    private const int MaxListedProblems = 10;
    private const string MeterName = "Ordo.EntityFrameworkCore";

    private static readonly TimeSpan MaxHealthyAge = TimeSpan.FromMinutes(1);

    private readonly Numberer _numberer;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<string, Backlog> _byTenant = new(StringComparer.Ordinal);
    private volatile string? _listFailure;

    public BacklogMonitor(Numberer numberer, IMeterFactory meters, ILogger<BacklogMonitor> logger)
    {
        _numberer = numberer;
        _logger = logger;

        var meter = meters.Create(MeterName);
        var context = new KeyValuePair<string, object?>("context", numberer.Settings.ContextType.Name);
        meter.CreateObservableGauge(
            "ordo.numbering.pending.age",
            () => new Measurement<double>(GetPendingAge(GetTotal()).TotalSeconds, context),
            "s",
            "The age of the oldest pending document, or 0 if there is none."
        );
        meter.CreateObservableGauge(
            "ordo.numbering.pending",
            () => new Measurement<long>(GetTotal().Count(NumberState.Pending), context),
            "{document}",
            "The number of documents that wait for their number."
        );
        meter.CreateObservableGauge(
            "ordo.numbering.rejected",
            () => new Measurement<long>(GetTotal().Count(NumberState.Rejected), context),
            "{document}",
            "The number of documents that wait for a correction."
        );
    }

    /// <summary>Lists the tenants, and forgets those that are gone. If that fails, returns the known ones.</summary>
    public async Task<List<string?>> RefreshTenantsAsync(CancellationToken cancellationToken)
    {
        try
        {
            var tenants = await _numberer.ListTenantsAsync(cancellationToken).ConfigureAwait(false);
            foreach (var removed in _byTenant.Keys.Except(tenants.Select(ToKey)))
            {
                _byTenant.TryRemove(removed, out _);
            }

            _listFailure = null;
            return tenants;
        }
        catch (Exception error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var failure = $"Failed to list the tenants: {error.Message}";
            LogIfNew(failure, _listFailure);
            _listFailure = failure;
            return [.. _byTenant.Keys];
        }
    }

    /// <summary>Reads a tenant's backlog. A database that cannot be read keeps its last known documents.</summary>
    public async Task<Backlog> MeasureAsync(string? tenant, CancellationToken cancellationToken)
    {
        var backlog = _byTenant.GetValueOrDefault(ToKey(tenant), Backlog.Empty);
        try
        {
            backlog = await ReadAsync(tenant, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var database = _numberer.Settings.Describe(tenant);
            var failure = $"Failed to read the pending documents of {database}: {error.Message}";
            LogIfNew(failure, backlog.Failure);
            backlog = backlog with { Failure = failure };
        }

        _byTenant[ToKey(tenant)] = backlog;
        return backlog;
    }

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var backlog = GetTotal();
        var data = new Dictionary<string, object>(StringComparer.Ordinal)
        {
            ["pending"] = backlog.Count(NumberState.Pending),
            ["pendingAge"] = GetPendingAge(backlog),
            ["rejected"] = backlog.Count(NumberState.Rejected),
        };
        var problems = string.Join(' ', FindProblems(backlog).Take(MaxListedProblems));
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

        if (_numberer.VisibilityProblem is { } problem)
        {
            yield return problem;
        }

        foreach (var group in backlog.Groups.OrderBy(group => (group.State, group.OldestTimestamp)))
        {
            var age = GetAge(group);
            if (group.State == NumberState.Rejected)
            {
                yield return $"A rejected document of '{group.Sequence}' needs a correction. {group.Error}";
            }
            else if (age > MaxHealthyAge || group.Error is not null)
            {
                var seconds = age.TotalSeconds;
                yield return $"A document of '{group.Sequence}' has been pending for {seconds:F0} s. {group.Error}";
            }
        }
    }

    private TimeSpan GetPendingAge(Backlog backlog) =>
        backlog.FindOldest(NumberState.Pending) is { } oldest ? GetAge(oldest) : TimeSpan.Zero;

    private TimeSpan GetAge(Backlog.Group group) =>
        TimeSpan.FromMicroseconds(Math.Max(0, _numberer.Timestamps.Now - group.OldestTimestamp));

    private Backlog GetTotal()
    {
        // Several tenants can see the same documents.
        var parts = _byTenant.Values;
        var groups = parts.SelectMany(part => part.Groups).DistinctBy(group => group with { Count = 0, Error = null });
        return new Backlog([.. groups], _listFailure ?? parts.Min(part => part.Failure));
    }

    private async Task<Backlog> ReadAsync(string? tenant, CancellationToken cancellationToken)
    {
        var store = _numberer.OpenStore(tenant);
        await using var disposal = store.ConfigureAwait(false);
        var groups = store.Context.QueryRecordsAsync(QueryGroups);
        return new Backlog(await groups.ToListAsync(cancellationToken).ConfigureAwait(false), Failure: null);
    }

    private void LogIfNew(string failure, string? previous)
    {
        if (failure != previous)
        {
            LogFailure(failure);
        }
    }

    private static string ToKey(string? tenant) => tenant ?? "";

    private static IQueryable<Backlog.Group> QueryGroups(IQueryable<NumberingRecord> rows) =>
        rows.Where(row => row.State == NumberState.Pending || row.State == NumberState.Rejected)
            .GroupBy(row => new
            {
                row.State,
                row.Tenant,
                row.Sequence,
            })
            .Select(group => new Backlog.Group(
                group.Key.Tenant,
                group.Key.Sequence!,
                group.Key.State,
                group.LongCount(),
                group.Min(row => row.Timestamp),
                group.Max(row => row.Error)
            ));

    [LoggerMessage(LogLevel.Warning, "{Failure}")]
    private partial void LogFailure(string failure);
}
