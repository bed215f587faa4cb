using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Chooses the values of one request by the names of its fields. Null means that a field is omitted.</summary>
/// <remarks>Like the dictionary of a fuzzer, this class gets requests past validation, to the expensive code.</remarks>
internal sealed class FieldValues(Scene scene, string role, string target, Mutation mutation)
{
    public const string Date = "2026-01-01";

    private readonly string _nameSuffix = GetNameSuffix(target);

    // Removals get spare objects, so that the other requests stay valid.
    private readonly bool _isRemoval = ContainsAny(
        target,
        "remove",
        "delete",
        "close",
        "revoke",
        "trim",
        "skip",
        "archive",
        "retention",
        "patch"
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

    public string NextPath() => Vary("/" + BaseName.Replace('.', '/'));

    public string? GetText(string field) =>
        field switch
        {
            "name" or "topic" or "user" => Vary(BaseName + _nameSuffix),
            "path" => NextPath(),
            "prefix" => "own",
            "consumer" or "key" when ContainsAny(target, field) => Vary(BaseName),
            "lease" when !ContainsAny(target, "tree") => $"{Lease}",
            "wait" => "30s",
            "scheme" => "world",
            "id" => "anyone",
            "op" => "create",
            "date" when _nameSuffix.Length > 0 => Date,
            "format" => "{id}",
            _ => mutation.SetsAllFields ? "1" : null,
        };

    public long? GetNumber(string field) =>
        field switch
        {
            "lease" or "id" or "ids" => Lease,
            "after" when ContainsAny(target, "changes") => mutation.Number ?? scene.VictimSession.LastZxid,
            "waitMs" => 30_000,
            "ttlMs" when ContainsAny(target, "lease") => 10_000,
            "permissions" => (int)Perms.All,
            "count" or "next" or "offset" or "position" => mutation.Number ?? 1,
            "limit" => mutation.Number,
            _ when mutation.Number == int.MaxValue => int.MaxValue,
            _ => mutation.SetsAllFields ? 1 : null,
        };

    public bool GetFlag(string field) => mutation.SetsAllFields || field is "sequential" or "recursive";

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

    private static string GetNameSuffix(string target) =>
        ContainsAny(target, "register", "issue", "preview", "void", "period", "archive") ? ".register" : "";

    private static bool ContainsAny(string text, params string[] words) =>
        words.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase));

    private string Vary(string name) =>
        mutation.HasDistinctNames ? $"{name}{++_nameCount}" : name.PadRight(mutation.NameLength, 'x');
}
