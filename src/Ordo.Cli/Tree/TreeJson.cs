using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Ordo.Client;

namespace Ordo.Cli.Commands;

/// <summary>A node in the output of <c>ordo tree</c>. Each subcommand prints the fields that it knows.</summary>
internal sealed record NodeJson(
    string Path,
    NodeStatJson? Stat = null,
    long? Position = null,
    string? Data = null,
    string? Base64 = null
)
{
    public static NodeJson From(TreeNodeInfo node)
    {
        var json = new NodeJson(node.Path, NodeStatJson.From(node.Metadata), node.Position);
        if (Utf8.IsValid(node.Data.Span))
        {
            return json with { Data = Encoding.UTF8.GetString(node.Data.Span) };
        }

        return json with
        {
            Base64 = Convert.ToBase64String(node.Data.Span),
        };
    }

    public string Format() => JsonOutput.Format(this, TreeJsonContext.Default.NodeJson);
}

internal sealed record NodeStatJson(
    int Version,
    int ChildrenVersion,
    int AclVersion,
    long CreatedPosition,
    long ModifiedPosition,
    long ChildrenChangedPosition,
    string? Created,
    string? Modified,
    int DataLength,
    int ChildCount,
    string? Lease
)
{
    public static NodeStatJson From(NodeMetadata metadata) =>
        new(
            metadata.Version,
            metadata.ChildrenVersion,
            metadata.AclVersion,
            metadata.CreatedPosition,
            metadata.ModifiedPosition,
            metadata.ChildrenChangedPosition,
            JsonOutput.FormatTime(metadata.CreatedAt),
            JsonOutput.FormatTime(metadata.ModifiedAt),
            metadata.DataLength,
            metadata.ChildCount,
            metadata.LeaseId?.ToString(CultureInfo.InvariantCulture)
        );
}

internal sealed record NodeChildrenJson(IReadOnlyList<string> Children, long Position);

internal sealed record NodeChangeJson(long Position, string Kind, string Path);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(NodeJson))]
[JsonSerializable(typeof(NodeChildrenJson))]
[JsonSerializable(typeof(NodeChangeJson))]
internal sealed partial class TreeJsonContext : JsonSerializerContext;
