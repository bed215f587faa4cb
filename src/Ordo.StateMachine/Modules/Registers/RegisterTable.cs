using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// The registers of all sequences that have one: numbers as people print them, and what became of each.
/// </summary>
public sealed partial class RegisterTable : IStateFeature
{
    private static readonly Dictionary<string, long> Nowhere = [];

    private readonly ContentHash _content;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;
    private readonly KeyStore _keys;
    private readonly SequenceTable _sequences;
    private Register? _lastRegister;
    private Period? _lastPeriod;

    internal RegisterTable(
        ContentHash content,
        StateLimits limits,
        QuotaTable quotas,
        KeyStore keys,
        SequenceTable sequences
    ) => (_content, _limits, _quotas, _keys, _sequences) = (content, limits, quotas, keys, sequences);

    /// <summary>How many numbers all registers hold that are not archived.</summary>
    public int Count => (int)_quotas.UsageOf(Resource.Registers).Count;

    void IStateFeature.Sweep(long timeMs) { }

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        var clockMs = command.Head.ClockMs.GetValueOrDefault();
        if (command.Kind == CommandKind.Issue)
        {
            return Issue(IssueRequest.Read(ref fields), clockMs, now);
        }

        if (command.Kind == CommandKind.ReleaseNumbers)
        {
            return CommandResult.Of(Release(ReleaseCommand.ReadNumbers(ref fields), now));
        }

        var asked = RegisterCommand.Read(command.Kind, ref fields);
        if (asked is CreateRegisterCommand create)
        {
            return Create(create, now);
        }

        return _sequences.Find(asked.Name) is not { } sequence ? CommandResult.Of(CommandStatus.NotFound)
            : sequence.Register is not { } register ? CommandResult.Of(CommandStatus.NoRegister)
            : asked switch
            {
                SetFormatCommand set => SetFormat(register, set.Format, now),
                VoidNumberCommand mark => Void(sequence, register, mark, now, clockMs),
                ClosePeriodCommand close => Close(register, close, now, clockMs),
                _ => Archive(register, (ArchiveCommand)asked),
            };
    }

    /// <summary>
    /// Gives the next numbers of the date's period, or what the key got before. A refused request changes nothing.
    /// </summary>
    private CommandResult Issue(in IssueRequest request, long clockMs, Moment now)
    {
        var sequence = _sequences.Find(request.Name);
        if (sequence?.Register is { } known && TryFindKey(sequence, request.Key, now.TimeMs, out var earlier))
        {
            return GivenBefore(known, earlier, request.Count);
        }

        if (sequence?.Register is not { } register)
        {
            return _sequences.MayGive(request.Name, sequence, createIfMissing: false, out var refusal)
                ? CommandResult.Of(CommandStatus.NoRegister)
                : refusal;
        }

        var begin = register.Row.Rule.BeginOf(request.Date);
        var period = register.Find(begin);
        var isClosed = period?.Row.ClosedMs > 0; // Reported first, because releasing a closed period would not help.
        if (!isClosed && _sequences.Fences.Find(register.Row.Name, begin) is { IsActive: true } fence)
        {
            return CommandResult.Of(CommandStatus.Restored) with
            {
                Last = register.LastOf(period),
                KeyExpiresMs = fence.BackupMs,
                Form = register.FormOf(request.Date),
            };
        }

        if (WhyNot(register.LastOf(period), period, request) is var status and not CommandStatus.Ok)
        {
            return CommandResult.Of(status) with { KeyExpiresMs = period?.Row.ClosedMs ?? 0 };
        }

        var usage = Footprint.Numbers(request.Count, request.Key.Length);
        if (period is null)
        {
            usage = usage.Plus(Footprint.Period(request.Name.Length));
        }

        if ((CheckQuota(usage, now) ?? _keys.CheckQuota(request.Key, now)) is { } full)
        {
            return full;
        }

        period ??= register.Begin(begin, now);
        var date =
            register.Row.IsChronological && period.Row.LastDate > request.Date ? period.Row.LastDate : request.Date;
        var first = period.Row.Last + 1;
        register.Give(period, request.Count, date, now, clockMs, request.Key);
        var expiresMs = request.Key.IsEmpty
            ? 0
            : _sequences.Keep(sequence, request.Key, new KeyedRequest(request.Count, date), first, now);
        return Given(first, request.Count, expiresMs, period.FormOf(date, register.FormatOf(begin)));
    }

    private static CommandStatus WhyNot(long last, Period? period, in IssueRequest request) =>
        period?.Row.ClosedMs > 0 ? CommandStatus.PeriodClosed
        : last >= long.MaxValue - request.Count ? CommandStatus.Exhausted // One stays free, so that there is a next one to speak of.
        : CommandStatus.Ok;

    private CommandResult? CheckQuota(Usage more, Moment now) => _quotas.Check(Resource.Registers, now.User, more);

    private CommandResult Create(CreateRegisterCommand create, Moment now)
    {
        var rule = create.Rule;
        if (_sequences.Find(create.Name) is { } sequence)
        {
            var row = sequence.Row;
            var same =
                sequence.Register is { } register
                && register.Row.Rule == rule
                && register.Row.IsChronological == create.IsChronological
                && row.Start == create.Start
                && register.Formats.Any(format => format.Format == create.Format)
                && (create.Starts ?? Nowhere).All(start =>
                    rule.TryRead(start.Key, out var begin) && register.Find(begin)?.Row.Start == start.Value
                )
                && (create.KeyRetentionMs ?? row.KeyRetentionMs) == row.KeyRetentionMs;
            return SequenceTable.Shown(same ? CommandStatus.Ok : CommandStatus.Differs, sequence.View) with
            {
                Existed = true,
            };
        }

        if (!now.IsAdminOf(create.Name))
        {
            return CommandResult.Of(CommandStatus.Forbidden);
        }

        var nameLength = create.Name.Length;
        var periods = new Usage(0, (create.Starts?.Count ?? 0) * Footprint.Period(nameLength).Bytes);
        var usage = Footprint.Register(nameLength).Plus(Footprint.Format(nameLength, create.Format.Length));
        if ((_sequences.CheckQuota(nameLength, now) ?? CheckQuota(usage.Plus(periods), now)) is { } full)
        {
            return full;
        }

        var retentionMs = create.KeyRetentionMs ?? RequestKey.DefaultRetentionMs;
        var added = _sequences.Create(create.Name, create.Start, step: 1, retentionMs, now, out var removed);
        var begun = Add(added, new RegisterRow(create.Name, rule, create.IsChronological));
        begun.SetFormat(new FormatRow(create.Name, From: default, create.Format, now.Owner));
        foreach (var (name, start) in create.Starts ?? Nowhere)
        {
            rule.TryRead(name, out var begin);
            begun.Begin(begin, now, start);
        }

        return SequenceTable.Shown(CommandStatus.Ok, added.View) with
        {
            First = removed,
        };
    }

    private CommandResult SetFormat(Register register, string format, Moment now)
    {
        if (register.FormatOf(DateOnly.MaxValue).Text == format)
        {
            return CommandResult.Of(CommandStatus.Ok);
        }

        if (NumberFormat.Check(format, register.Row.Rule) is not null)
        {
            return CommandResult.Of(CommandStatus.BadFormat);
        }

        if (register.Row.Rule.Kind == PeriodKind.None && register.NextFree != default)
        {
            return CommandResult.Of(CommandStatus.FormatStays);
        }

        if (register.MayLookLike(format))
        {
            return CommandResult.Of(CommandStatus.FormatsClash);
        }

        if (CheckQuota(Footprint.Format(register.Row.Name.Length, format.Length), now) is { } full)
        {
            return full;
        }

        register.SetFormat(new FormatRow(register.Row.Name, register.NextFree, format, now.Owner));
        return CommandResult.Of(CommandStatus.Ok);
    }

    private CommandResult Void(Sequence sequence, Register register, VoidNumberCommand mark, Moment now, long clockMs)
    {
        var status = register.Find(mark.Number, out var period, out var id);
        if (status != CommandStatus.Ok)
        {
            return CommandResult.Of(status);
        }

        period!.TryFind(id, out var number);
        var form = register.FormOf(number.Date);
        if (period.PlaceOfVoid(id) is >= 0 and var place)
        {
            return Given(id, 1, period.Voids[place].TimeMs, form) with { Status = CommandStatus.NumberVoid };
        }

        if (CheckQuota(Footprint.Void(mark.Name.Length, mark.Reason.Length), now) is { } full)
        {
            return full;
        }

        if (TryFindKey(sequence, number.Key, now.TimeMs, out var record) && IsOf(record, register, period, id))
        {
            if (_keys.CheckQuota(number.Key, now) is { } keysFull)
            {
                return keysFull;
            }

            // Whoever sends the key again must not make a document of it.
            var (asked, first, _) = record.Read();
            _sequences.Keep(sequence, number.Key, asked.Voided, first, now);
        }

        register.Add(
            period,
            new VoidRow(sequence.Row.Name, period.Row.Begin, id, now.Position, clockMs, mark.Reason, now.Owner)
        );
        register.SetLastDate(period);
        return Given(id, 1, 0, form);
    }

    /// <summary>Whether a key still stands for a number: it may have got another one after its time was over.</summary>
    private static bool IsOf(KeyRecord key, Register register, Period period, long id)
    {
        var (request, first, _) = key.Read();
        return !request.IsVoid
            && id >= first
            && id < first + request.Count
            && register.Row.Rule.BeginOf(request.Date) == period.Row.Begin;
    }

    private CommandResult Close(Register register, ClosePeriodCommand close, Moment now, long clockMs)
    {
        if (!register.Row.Rule.TryRead(close.Period, out var begin))
        {
            return CommandResult.Of(CommandStatus.NoPeriod);
        }

        var period = register.Find(begin);
        if (period?.Row.ClosedMs > 0 != close.IsClosed)
        {
            if (period is null && CheckQuota(Footprint.Period(close.Name.Length), now) is { } full)
            {
                return full;
            }

            register.SetClosed(period ?? register.Begin(begin, now), close.IsClosed ? Math.Max(clockMs, 1) : 0);
        }

        return CommandResult.Of(CommandStatus.Ok);
    }

    /// <summary>Removes the numbers that were archived, and gives how many; none when one was voided after the archive
    /// was written.</summary>
    /// <remarks>All at once, so that nobody has half of an archive: a full register takes some 50 ms.</remarks>
    private static CommandResult Archive(Register register, ArchiveCommand archive)
    {
        var begin = default(DateOnly);
        if (archive.Period.Length > 0 && !register.Row.Rule.TryRead(archive.Period, out begin))
        {
            return CommandResult.Of(CommandStatus.NoPeriod);
        }

        var periods =
            archive.Period.Length == 0 ? register.Periods
            : register.Find(begin) is { } one ? [one]
            : [];
        if (
            periods.Any(period =>
                period.Voids.Exists(mark =>
                    mark.Position > archive.Position
                    && period.TryFind(mark.Id, out var number)
                    && number.Position <= archive.Position
                )
            )
        )
        {
            return CommandResult.Of(CommandStatus.RegisterChanged);
        }

        var removed = periods.Sum(period => register.Archive(period, archive.Position));
        return CommandResult.Of(CommandStatus.Ok) with { Last = removed };
    }

    /// <summary>
    /// Lets a sequence of a restored cluster go on, above the numbers that are in use. A refusal changes nothing.
    /// </summary>
    internal CommandStatus Release(ReleaseCommand release, Moment now) =>
        _sequences.Find(release.Name) is not { } sequence ? CommandStatus.NotFound
        : _sequences.IsFenceTableFullFor(release.Name) ? CommandStatus.SequencesFull
        : sequence.Register is { } register ? GoAbove(register, release.Numbers, now)
        : CommandStatus.NoRegister;

    /// <summary>Has periods go on above these numbers. Those that a restored cluster has forgotten get a line without
    /// date and key.</summary>
    /// <remarks>Only the periods of these numbers are released. A closed period stays closed.</remarks>
    internal CommandStatus GoAbove(Register register, IReadOnlyList<string> numbers, Moment now)
    {
        var above = new Dictionary<DateOnly, (DateOnly Date, long Id)>();
        foreach (var number in numbers)
        {
            if (!register.TryRead(number, out var date, out var id) || id == long.MaxValue)
            {
                return CommandStatus.NoNumber;
            }

            var begin = register.Row.Rule.BeginOf(date);
            above[begin] = above.GetValueOrDefault(begin) is var before && before.Id > id ? before : (date, id);
        }

        // Where all is archived, so are they: else a sequence that has given very many since could never go on.
        var missing = above.ToDictionary(
            each => each.Key,
            each =>
                register.Find(each.Key) is { } period
                && period.Numbers.Count == 0
                && period.Row.KeptFrom > period.Row.Start
                    ? 0
                    : Math.Max(0m, each.Value.Id - (decimal)register.LastOf(register.Find(each.Key)))
        );
        var missingCount = (long)Math.Min(missing.Values.Sum(), int.MaxValue);
        var newPeriods = above.Keys.Count(begin => register.Find(begin) is null);
        var periods = new Usage(0, newPeriods * Footprint.Period(register.Row.Name.Length).Bytes);
        if (CheckQuota(Footprint.Numbers(missingCount, keyLength: 0).Plus(periods), now) is not null)
        {
            return CommandStatus.RegistersFull;
        }

        foreach (var (begin, (date, id)) in above)
        {
            var period = register.Find(begin) ?? register.Begin(begin, now);
            register.Give(period, (int)missing[begin], date, now, timeMs: 0, key: default);
            register.SkipTo(period, id);
            _sequences.Fences.ReleasePeriod(register.Row.Name, begin);
        }

        return CommandStatus.Ok;
    }

    /// <summary>
    /// What a session's request got; refused when a number of it was voided since, as whoever still asks would use it.
    /// </summary>
    internal CommandResult UnlessVoid(string name, in CommandResult answer)
    {
        var (first, last) = (answer.First, answer.Last);
        return
            answer is { Status: CommandStatus.Ok, Form: { } form }
            && _sequences.Find(name)?.Register is { } register
            && register
                .Find(register.Row.Rule.BeginOf(form.Date))
                ?.Voids.Exists(mark => mark.Id >= first && mark.Id <= last) == true
            ? answer with
            {
                Status = CommandStatus.NumberVoid,
            }
            : answer;
    }

    /// <summary>
    /// What a request got before; a number that is void by now is told to nobody, as he would use it.
    /// </summary>
    private static CommandResult GivenBefore(Register register, KeyRecord known, int count)
    {
        var (request, first, expiresMs) = known.Read();
        return request.Count != count
            ? CommandResult.Of(CommandStatus.KeyReused) with
            {
                KeyExpiresMs = expiresMs,
            }
            : Given(first, count, expiresMs, register.FormOf(request.Date)) with
            {
                KeyRepeated = true,
                Status = request.IsVoid ? CommandStatus.NumberVoid : CommandStatus.Ok,
            };
    }

    private static CommandResult Given(long first, int count, long expiresMs, PrintedForm form) =>
        new()
        {
            Status = CommandStatus.Ok,
            First = first,
            Last = first + count - 1,
            Step = 1,
            KeyExpiresMs = expiresMs,
            Form = form,
        };

    private static bool TryFindKey(Sequence sequence, ReadOnlySpan<byte> key, long timeMs, out KeyRecord record)
    {
        record = default;
        return !key.IsEmpty && sequence.Keys is { } keys && keys.TryFind(key, timeMs, out record);
    }
}
