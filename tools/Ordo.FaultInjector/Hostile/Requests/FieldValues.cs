using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Chooses the values of one request by the names of its fields. Null means that a field is omitted.</summary>
/// <remarks>Like the dictionary of a fuzzer, this class gets requests past validation, to the expensive code.</remarks>
internal sealed class FieldValues(Scene scene, string role, string target, Mutation mutation)
{
    public const string Date = "2026-01-01";

    private readonly bool _usesRegister =
        ContainsAny(target, "register", "void", "period", "format", "afterNumber")
        || (ContainsAny(target, "preview") && !ContainsAny(target, "afterId"))
        || (ContainsAny(target, "sequence") && ContainsAny(target, "trim"))
        || (mutation.UsesRegister && ContainsAny(target, "sequence", "next"));

    // Removals get spare objects, so that the other requests stay valid.
    private readonly bool _isRemoval = ContainsAny(
        target,
        "remove",
        "delete",
        "close",
        "revoke",
        "trim",
        "skip",
        "expire",
        "updateTopic",
        "updateSequence",
        "patch.topics",
        "patch.sequences"
    );

    private int _nameCount;
    private int _listDepth;

    public Mutation Mutation => mutation;

    public byte[] Data => new byte[mutation.DataBytes];

    public ConnectRequest? Session =>
        mutation.Subject switch
        {
            Subject.Victim => scene.VictimSession,
            Subject.Abandoned => scene.AbandonedSession,
            _ => null,
        };

    private string BaseName =>
        mutation.Subject switch
        {
            Subject.Root => "",
            Subject.Victim => "victim.data",
            _ when _isRemoval => "own.spare",
            Subject.OwnLarge => "own.large",
            _ => "own.small",
        };

    private long Lease =>
        (mutation.Subject, scene.Accounts.GetValueOrDefault(role)) switch
        {
            (Subject.Abandoned, _) => scene.AbandonedSession.SessionId,
            (Subject.Victim, _) or (_, null) => scene.VictimLease,
            (_, var account) => _isRemoval ? account.SpareLease : account.Lease,
        };

    /// <summary>Whether new nodes have a lease. With all fields, they have a TTL instead.</summary>
    private bool IsEphemeral => !mutation.SetsAllFields;

    private long? OtherNumber =>
        mutation switch
        {
            { Number: int.MaxValue } => int.MaxValue,
            { SetsAllFields: true } => 1,
            _ => null,
        };

    public string NextPath() => Vary("/" + BaseName.Replace('.', '/'));

    /// <summary>Returns whether to leave out a field, because it would make most requests fail early.</summary>
    public bool Omits(string field) => field is "fence" or "session" && field != mutation.Condition;

    public string? GetText(string field) =>
        field switch
        {
            "name" or "topic" => Vary(_usesRegister ? $"{BaseName}.register" : BaseName),
            "path" => NextPath(),
            "prefix" or "read" => "own",
            "lockName" => BaseName,
            "idempotencyKey" when ContainsAny(target, "key") => Vary(BaseName),
            "deadLetterTopic" => "own.dead-letters",
            "ackId" => "1.1",
            "numbers" => "1",
            "period" when ContainsAny(target, "period") => "all",
            "throughPeriod" => "all",
            "reason" => "hostile",
            "reference" when ContainsAny(target, "next") => _usesRegister ? "hostile" : null,
            "afterNumber" => _usesRegister ? "1" : null,
            "scheme" => "world",
            "id" => "anyone",
            "date" => _usesRegister ? Date : null,
            "format" => _usesRegister ? "{id}" : null,
            _ => mutation.SetsAllFields ? "1" : null,
        };

    public long? GetNumber(string field) =>
        field switch
        {
            "leaseId" when ContainsAny(target, "tree", "nodes") => IsEphemeral ? Lease : null,
            "id" when _usesRegister => 1,
            "leaseId" or "id" or "ids" => Lease,
            "afterId" => _usesRegister ? null : 1,
            "afterPosition" => mutation.Number ?? scene.VictimSession.LastZxid,
            "token" or "requestNumber" => 1,
            "lowestPending" when ContainsAny(target, "acknowledge") => 1,
            "partIndex" when ContainsAny(target, "offset") => 1,
            "sessionId" or "lowestPending" => mutation.Condition == "session" ? 1 : null,
            "count" or "offset" or "position" or "before" => mutation.Number ?? 1,
            "maxMessages" when _isRemoval => mutation.Number ?? 1,
            "limit" => mutation.Number,
            _ => OtherNumber,
        };

    /// <summary>Returns the value of a duration.</summary>
    public long? GetSeconds(string field) =>
        field switch
        {
            "wait" => 30,
            "ttl" when ContainsAny(target, "lease") => 10,
            "keyRetention" when _isRemoval && !_usesRegister => 10,
            _ => OtherNumber,
        };

    /// <summary>Chooses among the values of an enum, which exclude the unspecified one.</summary>
    public IEnumerable<string> Choose(string field, IEnumerable<string> names) =>
        field switch
        {
            // With fewer permissions, the first change of an ACL would lock out the later requests.
            "permissions" => names,
            "mode" when IsEphemeral => names.Where(name => ContainsAny(name, "ephemeral")),
            _ => mutation.SetsAllFields ? names.TakeLast(1) : [],
        };

    public bool GetFlag(string field) =>
        mutation.SetsAllFields
        || field is "sequential" or "recursive" or "allPeriods" or "allSequencesCreated" or "autoCreateSequences";

    public T[] CreateList<T>(Func<T> createElement)
    {
        var count = _listDepth == 0 ? mutation.Count : mutation.InnerCount;
        _listDepth++;
        T[] elements = mutation.HasDistinctNames
            ? [.. Enumerable.Range(0, count).Select(_ => createElement())]
            : [.. Enumerable.Repeat(createElement(), count)];
        _listDepth--;
        return elements;
    }

    /// <summary>Returns the bytes of empty, nested groups with the given delimiters.</summary>
    public byte[] CreateUnknownGroups(byte[] start, byte[] end)
    {
        var depth = mutation.UnknownDepth;
        var group = Enumerable
            .Repeat(start, depth)
            .Concat(Enumerable.Repeat(end, depth))
            .SelectMany(tag => tag)
            .ToArray();
        var bytes = new byte[mutation.UnknownBytes / group.Length * group.Length];
        for (var offset = 0; offset < bytes.Length; offset += group.Length)
        {
            group.AsSpan().CopyTo(bytes.AsSpan(offset));
        }

        return bytes;
    }

    private static bool ContainsAny(string text, params string[] words) =>
        words.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase));

    private string Vary(string name) =>
        mutation.HasDistinctNames ? $"{name}{++_nameCount}" : name.PadRight(mutation.NameLength, 'x');
}
