using System;
using System.Collections.Generic;
using System.Diagnostics;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Tracks how much of each resource is in use, and decides whether a command may use more.</summary>
/// <remarks>
/// Every record names the user who created it, its owner. A record counts against the cluster's quota and against its
/// owner's share of that quota. Only the <see cref="Quotas"/> are in the snapshot. The usage is rebuilt from the
/// records when a snapshot is loaded.
/// </remarks>
public sealed class QuotaTable : IStateFeature
{
    private readonly ContentHash _content;
    private readonly StateLimits _limits;
    private readonly Usage[] _total = new Usage[Enum.GetValues<Resource>().Length];
    private readonly Dictionary<(ulong Owner, Resource Resource), Usage> _byOwner = [];
    private Quotas _current = Quotas.Default;

    internal QuotaTable(ContentHash content, StateLimits limits)
    {
        _content = content;
        _limits = limits;
        _content.Add(_current);
    }

    public Quotas Current => _current;

    /// <summary>The estimated memory that the whole state uses.</summary>
    public long TotalBytes { get; private set; }

    /// <summary>The largest <see cref="FractionUsed"/> among all resources.</summary>
    public double MaxFractionUsed
    {
        get
        {
            double max = 0;
            for (var resource = 0; resource < _total.Length; resource++)
            {
                max = Math.Max(max, FractionUsed((Resource)resource));
            }

            return max;
        }
    }

    /// <summary>Returns what the whole cluster uses.</summary>
    public Usage UsageOf(Resource resource) => _total[(int)resource];

    /// <summary>Returns what the records of one user use.</summary>
    public Usage UsageOf(Resource resource, AccessUser user) => _byOwner.GetValueOrDefault((user.Id, resource));

    /// <summary>Returns what the whole cluster may use.</summary>
    public Usage LimitOf(Resource resource) =>
        resource switch
        {
            Resource.Sequences => TableLimit(_limits.MaxSequences, percent: 16),
            Resource.Keys => TableLimit(_limits.MaxKeys, percent: 36),
            Resource.Registers => TableLimit(_limits.MaxNumbers, percent: 24),
            Resource.Sessions => TableLimit(_limits.MaxSessions, percent: 3),
            Resource.Responses => TableLimit(_limits.MaxAnswers, percent: 14),
            Resource.Topics => TableLimit(_limits.MaxTopics, percent: 6),
            Resource.Consumers => TableLimit(_limits.MaxTopics, percent: 1),
            Resource.Messages => new Usage(0, _current.TopicBytes),
            _ => throw new UnreachableException(),
        };

    /// <summary>Returns what one user may use.</summary>
    public Usage LimitOf(Resource resource, AccessUser user)
    {
        var limit = LimitOf(resource);
        var percent = user.EffectiveQuotaPercent;
        return new Usage(limit.Count * percent / 100, limit.Bytes * percent / 100);
    }

    /// <summary>Returns how much of the cluster's count or byte limit is used, whichever is more. Full is 1.</summary>
    public double FractionUsed(Resource resource)
    {
        var used = UsageOf(resource);
        var limit = LimitOf(resource);
        return Math.Max((double)used.Count / Math.Max(limit.Count, 1), (double)used.Bytes / Math.Max(limit.Bytes, 1));
    }

    /// <summary>Returns the result that rejects a command, or null if the command may use this much more.</summary>
    /// <param name="user">The user who sent the command, or null if it has none.</param>
    /// <param name="extraPercent">By how many percent the command may exceed the byte quotas.</param>
    internal CommandResult? Check(Resource resource, AccessUser? user, Usage more, int extraPercent = 0)
    {
        if (CheckUser(resource, user, more, extraPercent) is { } full)
        {
            return full;
        }

        return Fits(UsageOf(resource), more, LimitOf(resource), extraPercent)
            ? null
            : CommandResult.Of(StatusWhenFull(resource));
    }

    /// <summary>Works like <see cref="Check"/>, but checks only the user's share.</summary>
    internal CommandResult? CheckUser(Resource resource, AccessUser? user, Usage more, int extraPercent = 0)
    {
        var fits =
            user is not { EffectiveQuotaPercent: < 100 }
            || Fits(UsageOf(resource, user), more, LimitOf(resource, user), extraPercent);
        return fits ? null : CommandResult.Of(StatusWhenFull(resource)) with { IsUserQuota = true };
    }

    /// <summary>Accounts for a record that was added.</summary>
    /// <param name="owner">The <see cref="AccessUser.Id"/> of its owner, or 0 if it has none.</param>
    internal void Charge(Resource resource, ulong owner, Usage usage)
    {
        _total[(int)resource] = _total[(int)resource].Plus(usage);
        TotalBytes += usage.Bytes;
        if (owner == 0)
        {
            return;
        }

        var owned = _byOwner.GetValueOrDefault((owner, resource)).Plus(usage);
        if (owned == default)
        {
            _byOwner.Remove((owner, resource));
        }
        else
        {
            _byOwner[(owner, resource)] = owned;
        }
    }

    /// <summary>Accounts for a record that was removed.</summary>
    internal void Refund(Resource resource, ulong owner, Usage usage) =>
        Charge(resource, owner, default(Usage).Minus(usage));

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        var set = SetQuotasCommand.Read(ref fields);
        _content.Replace(ref _current, set.OnlyLower ? Quotas.Min(_current, set.Quotas) : set.Quotas);
        return CommandResult.Of(CommandStatus.Ok);
    }

    void IStateFeature.Sweep(long timeMs) { }

    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateFeature.Capture(ICollection<IImagePart> parts) => parts.Add(new Image(_current));

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now)
    {
        if (kind != RecordKind.Quotas)
        {
            return null;
        }

        _content.Replace(ref _current, Quotas.Read(ref fields));
        return !fields.Failed;
    }

    /// <summary>A command that adds no record passes a full count, and one that frees bytes always passes.</summary>
    private static bool Fits(Usage used, Usage more, Usage limit, int extraPercent) =>
        (more.Count <= 0 || used.Count + more.Count <= limit.Count)
        && (more.Bytes <= 0 || used.Bytes + more.Bytes <= limit.Bytes + (limit.Bytes * extraPercent / 100));

    private static CommandStatus StatusWhenFull(Resource resource) =>
        resource switch
        {
            Resource.Sequences => CommandStatus.SequencesFull,
            Resource.Keys => CommandStatus.KeysFull,
            Resource.Registers => CommandStatus.RegistersFull,
            Resource.Sessions => CommandStatus.SessionsFull,
            Resource.Responses => CommandStatus.AnswersFull,
            Resource.Topics => CommandStatus.TopicsFull,
            Resource.Consumers => CommandStatus.ConsumersFull,
            Resource.Messages => CommandStatus.MessagesFull,
            _ => throw new UnreachableException(),
        };

    private Usage TableLimit(int count, int percent) => new(count, _current.TableBytes * percent / 100);

    private sealed class Image(Quotas quotas) : IImagePart
    {
        public RecordKind Kind => RecordKind.Quotas;

        public void WriteTo(ImageWriter writer) => writer.Record(quotas);
    }
}
