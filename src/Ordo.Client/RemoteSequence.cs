using System.Globalization;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>One sequence of a cluster over gRPC.</summary>
internal sealed class RemoteSequence(OrdoClient client, string name, bool mustExist) : ISequence
{
    private volatile Issued? _issue;

    public string Name { get; } = name;

    public bool MustExist { get; } = mustExist;

    public ValueTask<long> NextAsync(string? key = null, CancellationToken cancellationToken = default)
    {
        Limits.CheckKey(key);
        if (OrdoClientTelemetry.IsObserved)
        {
            return FirstAsync(ObservedAsync(1, key, cancellationToken));
        }

        var request = client.Next(this, 1, key, cancellationToken);
        return new ValueTask<long>(request, request.Version);
    }

    public ValueTask<IdRange> NextAsync(int count, string? key = null, CancellationToken cancellationToken = default)
    {
        Limits.CheckCount(count);
        Limits.CheckKey(key);
        return OrdoClientTelemetry.IsObserved
            ? ObservedAsync(count, key, cancellationToken)
            : AskAsync(count, key, cancellationToken);
    }

    public async Task<SequenceInfo> CreateAsync(
        long start = 1,
        long step = 1,
        TimeSpan? keyRetention = null,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckCreate(start, step, keyRetention);
        var request = new CreateRequest
        {
            Name = Name,
            Start = start,
            Step = step,
            KeyRetentionMs = (long)(keyRetention?.TotalMilliseconds ?? 0),
        };
        var reply = await client
            .Writes.DoAsync(
                static (member, request, options) => member.Sequences.CreateAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return Answers.InfoOf(reply);
    }

    public ValueTask<IdRange> NextAsync(
        DateOnly date,
        string? key = null,
        int count = 1,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckIssue(date, count);
        Limits.CheckKey(key);
        var issue = _issue is { } last && last.Date == date && last.Count == count ? last.Request : Issue(date, count);
        return OrdoClientTelemetry.IsObserved
            ? OrdoClientTelemetry.ObserveAsync(Name, count, () => AskAsync(issue, key, cancellationToken))
            : AskAsync(issue, key, cancellationToken);
    }

    /// <summary>Most documents of a day are dated alike: what says so is made once.</summary>
    private Issue Issue(DateOnly date, int count)
    {
        var issue = new Issue { Date = date.ToString("O", CultureInfo.InvariantCulture), Count = (uint)count };
        _issue = new Issued(date, count, issue);
        return issue;
    }

    public async Task VoidAsync(string number, string reason, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(number);
        ArgumentNullException.ThrowIfNull(reason);
        await client
            .Writes.DoAsync(
                static (member, request, options) => member.Registers.VoidAsync(request, options),
                new VoidRequest
                {
                    Name = Name,
                    Number = number,
                    Reason = reason,
                },
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    public async Task<SequenceInfo> CreateAsync(NumberFormat format, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(format);
        Limits.CheckCreate(format.Start, step: 1, format.KeyRetention);
        var request = new CreateRegisterRequest
        {
            Name = Name,
            Format = format.Format,
            Period = format.Period == NumberPeriod.Never ? "" : format.Period.ToString().ToLowerInvariant(),
            YearBegins = format.YearBegins,
            Chronological = format.Chronological,
            Start = format.Start,
            KeyRetentionMs = (long)(format.KeyRetention?.TotalMilliseconds ?? 0),
            Starts = { format.Starts.ToDictionary() },
        };
        var reply = await client
            .Writes.DoAsync(
                static (member, request, options) => member.Registers.CreateAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return Answers.InfoOf(reply);
    }

    public async Task<SequenceInfo> SetKeyRetentionAsync(
        TimeSpan keyRetention,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckRetention(keyRetention);
        var request = new SetKeyRetentionRequest { Name = Name, KeyRetentionMs = (long)keyRetention.TotalMilliseconds };
        var reply = await client
            .Writes.DoAsync(
                static (member, request, options) => member.Sequences.SetKeyRetentionAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return Answers.InfoOf(reply);
    }

    public async Task<SequenceInfo?> GetAsync(
        ReadLevel read = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .Calls.FindAsync(
                static (member, request, options) => member.Sequences.GetAsync(request, options),
                new GetRequest { Name = Name, Level = (Protocol.V1.ReadLevel)read },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : Answers.InfoOf(reply);
    }

    public async Task<IdRange?> GetKeyAsync(
        string key,
        ReadLevel read = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(key);
        Limits.CheckKey(key);
        var reply = await client
            .Calls.FindAsync(
                static (member, request, options) => member.Sequences.GetKeyAsync(request, options),
                new GetKeyRequest
                {
                    Name = Name,
                    Key = key,
                    Level = (Protocol.V1.ReadLevel)read,
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : Answers.IdsOf(reply);
    }

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await client
                .Writes.DoAsync(
                    static (member, request, options) => member.Sequences.RemoveAsync(request, options),
                    new RemoveRequest { Name = Name },
                    static (request, session) => request.Session = session,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return true;
        }
        catch (OrdoRefusedException refused) when (refused.Refusal == OrdoRefusal.UnknownSequence)
        {
            return false;
        }
    }

    private static async ValueTask<long> FirstAsync(ValueTask<IdRange> ids) => (await ids.ConfigureAwait(false)).First;

    private ValueTask<IdRange> AskAsync(int count, string? key, CancellationToken cancellation)
    {
        var request = client.Next(this, count, key, cancellation);
        return new ValueTask<IdRange>(request, request.Version);
    }

    private ValueTask<IdRange> AskAsync(Issue issue, string? key, CancellationToken cancellation)
    {
        var request = client.Publish(Name, mustExist: true, issue, key, cancellation);
        return new ValueTask<IdRange>(request, request.Version);
    }

    // Apart from its callers, so that those whom nobody observes allocate no closure.
    private ValueTask<IdRange> ObservedAsync(int count, string? key, CancellationToken cancellation) =>
        OrdoClientTelemetry.ObserveAsync(Name, count, () => AskAsync(count, key, cancellation));

    private sealed record Issued(DateOnly Date, int Count, Issue Request);
}
