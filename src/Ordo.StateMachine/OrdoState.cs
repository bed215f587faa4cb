using System;
using System.Collections.Generic;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The one state that every member holds: a deterministic machine that is fed the ordered commands.</summary>
/// <remarks>It knows no clock, no disk and not that it is replicated. Members that applied the same commands hold the
/// same state and give the same results, byte by byte. One thread owns it; only an image may be used on another. What
/// the commands mean stands in the folder of their feature.</remarks>
public sealed class OrdoState
{
    private readonly ContentHash _content = new();
    private readonly ByteWriter _scratch = new();
    private readonly OriginTable _origins;
    private readonly KeyStore _keys;
    private readonly IStateFeature[] _features; // By the kinds of their commands.
    private ClockRow _clock;
    private MembersRow? _members;

    public OrdoState()
        : this(StateLimits.Standard) { }

    internal OrdoState(StateLimits limits)
    {
        _origins = new OriginTable(_content);
        Quotas = new QuotaTable(_content, limits);
        _keys = new KeyStore(_content, limits, Quotas);
        Sequences = new SequenceTable(_content, limits, Quotas, _keys);
        Sessions = new SessionTable(_content, limits, Quotas);
        Level = new FeatureLevel(_content);
        Topics = new TopicTable(_content, limits, Quotas, _keys, Changed);
        Access = new AccessTable(_content, Sessions);
        Sequences.Registers = Registers = new RegisterTable(_content, limits, Quotas, _keys, Sequences);
        _features = [Sequences, Sessions, Level, Topics, Access, Registers, Quotas];
        _content.Add(_clock);
    }

    /// <summary>
    /// How many commands were applied, failed ones included; dropped origins do not count (PROMISES 2).
    /// </summary>
    public ulong Position => _clock.Position;

    /// <summary>The ordered time: the highest time stamp applied, in unix milliseconds.</summary>
    public long TimeMs => _clock.TimeMs;

    public StateHash Hash => new(_content.Value, _clock.Chain);

    public SequenceTable Sequences { get; }

    public SessionTable Sessions { get; }

    public FeatureLevel Level { get; }

    public TopicTable Topics { get; }

    public AccessTable Access { get; }

    public RegisterTable Registers { get; }

    public QuotaTable Quotas { get; }

    /// <summary>Who takes part, as <see cref="ChangeMembers"/> was last told; empty while that never changed.</summary>
    public ReadOnlyMemory<byte> Members => _members?.Bytes ?? default;

    /// <summary>The names of what commands changed that somebody may wait for; whoever wakes them empties it.</summary>
    public HashSet<string> Changed { get; } = [];

    /// <summary>How many keys are held, those included that have expired and are not swept yet.</summary>
    public int KeyCount => _keys.Count;

    /// <summary>Applies one delivered command. What it changes depends on the state and these bytes alone.</summary>
    /// <exception cref="MalformedCommandException">
    /// The bytes are no valid command; nothing changed. The member must stop.
    /// </exception>
    public Applied Apply(ReadOnlySpan<byte> envelope)
    {
        if (!CommandView.TryRead(envelope, out var command))
        {
            throw new MalformedCommandException(Position, envelope.Length);
        }

        var outcome = _origins.Judge(command.Head.Origin);
        if (outcome != ApplyOutcome.Applied)
        {
            return new Applied(outcome, command.Head.Origin, default, Ids: 0, Messages: 0);
        }

        _origins.Advance(command.Head.Origin);
        var now = new Moment(_clock.Position + 1, Math.Max(_clock.TimeMs, command.Head.TimeMs));
        _keys.Sweep(now.TimeMs);
        foreach (var feature in _features)
        {
            feature.Sweep(now.TimeMs);
        }

        var result = AuthorizeAndExecute(command, now);
        _content.Replace(ref _clock, new ClockRow(now.Position, now.TimeMs, ChainOn(result)));
        var isNew = result is { Status: CommandStatus.Ok, Repeated: false };
        var ids =
            isNew && command.Kind is CommandKind.Next or CommandKind.Issue
                ? ((result.Last - result.First) / result.Step) + 1
                : 0;
        var messages = isNew && command.Kind == CommandKind.Publish ? result.Last - result.First + 1 : 0;
        return new Applied(ApplyOutcome.Applied, command.Head.Origin, result, (int)ids, (int)messages);
    }

    /// <summary>
    /// Other members take part from here on. It counts as a command, and raises the feature level to its own.
    /// </summary>
    public void ChangeMembers(ReadOnlySpan<byte> members)
    {
        Level.Raise(FeatureLevel.Members);
        PutMembers(members);
        _content.Replace(
            ref _clock,
            new ClockRow(_clock.Position + 1, _clock.TimeMs, ChainOn(CommandResult.Of(CommandStatus.Ok)))
        );
    }

    /// <summary>
    /// Makes this the state with which another cluster begins, as one that is restored from a backup does.
    /// </summary>
    /// <remarks>Positions go on far above all that the old cluster can have reached since. Sessions are gone, keys
    /// stay, and sequences wait for a <see cref="ReleaseCommand"/>.</remarks>
    /// <param name="nowMs">
    /// The time of the restore, in unix milliseconds: another one of the same backup begins elsewhere.
    /// </param>
    public void BeginAnew(ReadOnlySpan<byte> members, long nowMs)
    {
        const int perSecond = 1 << 20; // More than a cluster orders. In 2250 it comes to 2^53, which programs without whole numbers know exactly.
        var position = Math.Max((ulong)(nowMs / 1000) * perSecond, Position + perSecond);
        _origins.Clear();
        Sessions.Clear();
        Topics.Renew(position - (ulong)Topics.Count, nowMs);
        Sequences.FenceAll(TimeMs);
        Level.Raise(FeatureLevel.Restores);
        PutMembers(members);
        _content.Replace(ref _clock, _clock with { Position = position });
    }

    /// <summary>
    /// Makes earlier certificates invalid for a user that is created later. Existing users are not affected.
    /// </summary>
    /// <remarks>This is not a logged command. Call it only on the state of a backup that is being restored.</remarks>
    /// <param name="name">The user name, or null for all names.</param>
    /// <param name="timeMs">The time of the restore, in Unix milliseconds.</param>
    public void RevokeCertificates(string? name, long timeMs) => Access.RevokeCertificates(name, timeMs);

    /// <summary>
    /// Says from where on sequences go on, before the restored cluster begins. One that is refused changes nothing.
    /// </summary>
    public CommandStatus Release(ReleaseCommand release) =>
        release.Numbers.Count > 0
            ? Registers.Release(release, new Moment(Position, TimeMs))
            : Sequences.Release(release, new Moment(Position, TimeMs));

    /// <summary>
    /// Finds, by session or key, what a request got whose effect came in a snapshot. False: unknown here (PROMISES 12).
    /// </summary>
    /// <remarks>A principal finds only the responses that it could also get by repeating the request now.</remarks>
    public bool TryFindAnswer(SessionPlace? session, Command command, Principal principal, out CommandResult result)
    {
        var (right, name) = Permissions.Of(command);
        if (!Access.TryResolve(principal, out var user) || user?.May(right, name) == false)
        {
            result = default;
            return false;
        }

        var digest = DigestOf(command);
        var now = new Moment(Position, TimeMs, user);
        if (session is { } request && Sessions.TryFindAnswer(request.SessionId, request.Number, now, out var answer))
        {
            result = command is IssueCommand issue
                ? Registers.UnlessVoid(issue.Name, answer.For(digest))
                : answer.For(digest);
            return true;
        }

        return _features[(int)command.Kind >> 4].TryFindAnswer(command, digest, TimeMs, out result);
    }

    /// <summary>The boot and number of the last command applied of a member; both 0 when there was none.</summary>
    public (ulong Boot, ulong Number) LastApplied(MemberId member)
    {
        var row = _origins.Last(member);
        return (row.Boot, row.Number);
    }

    /// <summary>
    /// Takes an image for a snapshot: microseconds for a small state, a few milliseconds for a full one.
    /// </summary>
    public StateImage Capture()
    {
        var parts = new List<IImagePart>();
        foreach (var feature in _features)
        {
            feature.Capture(parts);
        }

        if (_members is { } members)
        {
            parts.Add(new MembersImage(members));
        }

        return new StateImage(Hash, _clock, _origins.Capture(), parts);
    }

    /// <summary>Takes one record out of an image; false when it does not fit to those before.</summary>
    internal bool TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record)
    {
        switch (kind)
        {
            case RecordKind.Clock:
                _content.Replace(ref _clock, ClockRow.Read(ref fields));
                return true;
            case RecordKind.Origin:
                return OriginRow.Read(ref fields) is var origin && !fields.Failed && _origins.TryLoad(origin);
            case RecordKind.Members:
                var isFirst = _members is null;
                PutMembers(fields.Raw(fields.Remaining));
                return isFirst;
            default:
                foreach (var feature in _features)
                {
                    if (feature.TryLoad(kind, ref fields, record, new Moment(Position, TimeMs)) is { } fits)
                    {
                        return fits;
                    }
                }

                return false;
        }
    }

    private void PutMembers(ReadOnlySpan<byte> members)
    {
        if (_members is { } before)
        {
            _content.Remove(before);
        }

        var row = new MembersRow(members.ToArray());
        _content.Add(row);
        _members = row;
    }

    /// <summary>Checks the command's principal against the users at this log position, and executes it.</summary>
    private CommandResult AuthorizeAndExecute(in CommandView command, Moment now)
    {
        if (FeatureLevel.Of(command.Kind) > Level.Now)
        {
            return CommandResult.Of(CommandStatus.LevelTooLow);
        }

        if (!Access.TryResolve(command.Head.Principal, out var user))
        {
            return CommandResult.Of(CommandStatus.Unauthenticated);
        }

        if (user is not null && !Permissions.Allow(user, command))
        {
            return CommandResult.Of(CommandStatus.Forbidden);
        }

        now = now with { User = user };
        return command.Head.Session is { } request
            ? ExecuteInSession(request, command, now)
            : _features[command.Feature].Execute(command, now);
    }

    /// <summary>Executes a request of a session once: what was executed before is answered from what is kept.</summary>
    private CommandResult ExecuteInSession(in SessionPlace request, in CommandView command, Moment now)
    {
        var digest = Answer.DigestOf(command.Body);
        if (Sessions.Admit(request, digest, now, out var answer) is not { } session)
        {
            return command.Kind == CommandKind.Issue
                ? Registers.UnlessVoid(((IssueCommand)command.ToCommand()).Name, answer)
                : answer;
        }

        var result = _features[command.Feature].Execute(command, now);
        if (!IsTemporary(result.Status))
        {
            Sessions.Keep(session, request.Number, digest, result);
        }

        return result;
    }

    /// <summary>
    /// A command that lacked quota or permission had no effect and may succeed later. Its session does not store the
    /// rejection, so the client can send the same request number again.
    /// </summary>
    private static bool IsTemporary(CommandStatus status) =>
        status
            is CommandStatus.Forbidden
                or CommandStatus.KeysFull
                or CommandStatus.SequencesFull
                or CommandStatus.SessionsFull
                or CommandStatus.TopicsFull
                or CommandStatus.ConsumersFull
                or CommandStatus.MessagesFull
                or CommandStatus.AccessFull
                or CommandStatus.RegistersFull;

    private ulong DigestOf(Command command)
    {
        _scratch.Clear();
        command.WriteTo(_scratch);
        return Answer.DigestOf(_scratch.Written);
    }

    /// <summary>
    /// The next link of the chain: the one before, this result, and the content that the command left.
    /// </summary>
    private ulong ChainOn(in CommandResult result)
    {
        _scratch.Clear();
        result.WriteTo(_scratch);
        _scratch.UInt64(_content.Value);
        return Hash64.Of(_scratch.Written, _clock.Chain);
    }
}

/// <summary>
/// What two members compare at the same position: what they hold, and the chain over all results so far.
/// </summary>
public readonly record struct StateHash(ulong Content, ulong Chain)
{
    public override string ToString() =>
        Content.ToString("x16", CultureInfo.InvariantCulture)
        + "-"
        + Chain.ToString("x16", CultureInfo.InvariantCulture);
}
