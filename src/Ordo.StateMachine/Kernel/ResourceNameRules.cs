using System;
using System.Buffers;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>The rules for the names of resources and users.</summary>
public static class ResourceNameRules
{
    public const int MaxLength = 200;

    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-";

    private static readonly SearchValues<char> AllowedChars = SearchValues.Create(Alphabet);
    private static readonly SearchValues<byte> AllowedBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Alphabet));

    /// <summary>Returns an error message if the name is invalid, and otherwise null.</summary>
    public static string? Validate(string? name, string subject) =>
        name is { Length: > 0 and <= MaxLength } && !name.AsSpan().ContainsAnyExcept(AllowedChars)
            ? null
            : $"A {subject} name must be 1 to 200 characters out of A-Z a-z 0-9 . _ : -";

    internal static bool IsValid(ReadOnlySpan<byte> name) =>
        name.Length is > 0 and <= MaxLength && !name.ContainsAnyExcept(AllowedBytes);
}
