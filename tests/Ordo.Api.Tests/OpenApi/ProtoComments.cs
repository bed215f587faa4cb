using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Ordo.Api.Tests.OpenApi;

/// <summary>Reads the comments of the protos from the descriptor set that the build writes.</summary>
internal static partial class ProtoComments
{
    private static readonly Dictionary<string, string?> CommentsByName = FileDescriptor
        .BuildFromByteStrings(
            FileDescriptorSet
                .Parser.ParseFrom(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "api.binpb")))
                .File.Select(file => file.ToByteString())
        )
        .SelectMany(ListDefinitions)
        .ToDictionary(definition => definition.FullName, definition => definition.Declaration?.LeadingComments);

    /// <summary>Returns a comment with JSON field names and one line per paragraph. It may be empty.</summary>
    public static string Get(IDescriptor definition)
    {
        var paragraphs = (CommentsByName[definition.FullName] ?? "")
            .Split("\n\n", StringSplitOptions.TrimEntries)
            .Select(paragraph => paragraph.ReplaceLineEndings(""));
        return SnakeCaseBoundary.Replace(string.Join("\n\n", paragraphs), match => match.Value[1..].ToUpperInvariant());
    }

    /// <summary>Joins the texts that are not empty. Returns null if there are none.</summary>
    public static string? Join(string separator, params IEnumerable<string?> texts) =>
        string.Join(separator, texts.Where(text => !string.IsNullOrEmpty(text))) is [_, ..] joined ? joined : null;

    private static IEnumerable<DescriptorBase> ListDefinitions(FileDescriptor file) =>
        [
            .. file.Services,
            .. file.Services.SelectMany(service => service.Methods),
            .. file.MessageTypes,
            .. file.MessageTypes.SelectMany(type => type.Fields.InDeclarationOrder()),
            .. file.MessageTypes.SelectMany(type => type.Oneofs),
            .. file.EnumTypes,
            .. file.EnumTypes.SelectMany(type => type.Values),
        ];

    [GeneratedRegex("(?<=[a-z])_[a-z]")]
    private static partial Regex SnakeCaseBoundary { get; }
}
