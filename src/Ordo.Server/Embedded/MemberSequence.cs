using Ordo.Client;
using Ordo.Server.Grpc;
using Ordo.Server.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>
/// A sequence of a member in the same process; the client library's limits hold before anything is asked.
/// </summary>
internal sealed class MemberSequence(MemberCalls calls, string name, bool mustExist) : ISequence
{
    public string Name => name;

    public ValueTask<long> NextAsync(string? key = null, CancellationToken cancellationToken = default)
    {
        var command = CommandFor(1, key);
        return OrdoClientTelemetry.IsObserved
            ? FirstAsync(ObservedAsync(command, cancellationToken))
            : calls.NextAsync(command, static (in result) => result.First, cancellationToken);
    }

    public ValueTask<IdRange> NextAsync(int count, string? key = null, CancellationToken cancellationToken = default)
    {
        var command = CommandFor(count, key);
        return OrdoClientTelemetry.IsObserved
            ? ObservedAsync(command, cancellationToken)
            : IdsAsync(command, cancellationToken);
    }

    public async Task<SequenceInfo> CreateAsync(
        long start = 1,
        long step = 1,
        TimeSpan? keyRetention = null,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckCreate(start, step, keyRetention);
        var retentionMs = keyRetention is { } kept ? (long)kept.TotalMilliseconds : (long?)null;
        var result = await calls.ChangeAsync(
            new CreateSequenceCommand(name, start, step, retentionMs),
            repeatable: true,
            cancellationToken
        );
        return Shown.Of(name, result);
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
        var command = new IssueCommand(name, date, count, key);
        return OrdoClientTelemetry.IsObserved
            ? OrdoClientTelemetry.ObserveAsync(name, count, () => IdsAsync(command, cancellationToken))
            : IdsAsync(command, cancellationToken);
    }

    public Task VoidAsync(string number, string reason, CancellationToken cancellationToken = default) =>
        ChangeAsync(new VoidNumberCommand(name, number, reason), repeatable: false, cancellationToken);

    public async Task<SequenceInfo> CreateAsync(
        Client.NumberFormat format,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(format);
        Limits.CheckCreate(format.Start, step: 1, format.KeyRetention);
        var rule = PeriodRule.Of(
            format.Period == NumberPeriod.Never ? null : format.Period.ToString().ToLowerInvariant(),
            format.YearBegins
        );
        var command = new CreateRegisterCommand(
            name,
            format.Format,
            rule,
            format.Chronological,
            format.Start,
            (long?)format.KeyRetention?.TotalMilliseconds,
            format.Starts.Count == 0 ? null : format.Starts
        );
        return Shown.Of(name, await ChangeAsync(command, repeatable: true, cancellationToken));
    }

    public async Task<SequenceInfo> SetKeyRetentionAsync(
        TimeSpan keyRetention,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckRetention(keyRetention);
        return Shown.Of(
            name,
            await calls.ChangeAsync(
                new SetKeyRetentionCommand(name, (long)keyRetention.TotalMilliseconds),
                repeatable: true,
                cancellationToken
            )
        );
    }

    public Task<SequenceInfo?> GetAsync(
        ReadLevel read = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) =>
        calls.ReadAsync(
            state => state.Sequences.TryGet(name, out var found) ? Shown.Of(found) : null,
            read,
            cancellationToken
        );

    public async Task<IdRange?> GetKeyAsync(
        string key,
        ReadLevel read = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(key);
        Limits.CheckKey(key);
        var found = await calls.ReadAsync(
            state => state.Sequences.TryGetKey(name, key, state.TimeMs, out var kept) ? kept : (KeyInfo?)null,
            read,
            cancellationToken
        );
        return found is not { } got ? null
            : got.IsVoid
                ? throw new OrdoRefusedException(
                    OrdoRefusal.Void,
                    CommandProblem.OfRegister(SequencesFace.GivenVoid(got), name, "").Detail
                )
            : Shown.Ids(got);
    }

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default)
    {
        var result = await calls.ChangeAsync(new RemoveSequenceCommand(name), repeatable: false, cancellationToken);
        return result.Status != CommandStatus.NotFound;
    }

    private static async ValueTask<long> FirstAsync(ValueTask<IdRange> ids) => (await ids).First;

    /// <summary>The same, seen by the meter and the traces of the client library.</summary>
    private ValueTask<IdRange> ObservedAsync(NextCommand command, CancellationToken cancellation) =>
        OrdoClientTelemetry.ObserveAsync(name, command.Count, () => IdsAsync(command, cancellation));

    /// <summary>What a remote member would refuse, this one does as well.</summary>
    private Task<CommandResult> ChangeAsync(RegisterCommand command, bool repeatable, CancellationToken cancellation) =>
        command.Check() is { } wrong
            ? throw new OrdoRefusedException(OrdoRefusal.Invalid, wrong)
            : calls.ChangeAsync(command, repeatable, cancellation);

    private ValueTask<IdRange> IdsAsync(Command command, CancellationToken cancellation) =>
        calls.NextAsync(command, static (in result) => Shown.Ids(result), cancellation);

    private NextCommand CommandFor(int count, string? key)
    {
        Limits.CheckCount(count);
        Limits.CheckKey(key);
        return new NextCommand(name, count, !mustExist, key);
    }
}
