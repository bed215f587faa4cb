using System.Reflection;
using System.Reflection.Emit;

namespace Ordo.Architecture.Tests.Purity;

/// <summary>
/// Scans the given types and lists the types and members that they reference. The scan covers signatures, fields,
/// locals and method bodies. It lets a test check part of an assembly, such as one namespace. Assembly metadata lists
/// references only for the whole assembly.
/// </summary>
internal sealed class ILReferenceScanner
{
    private const BindingFlags DeclaredMemberBindingFlags =
        BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.Instance
        | BindingFlags.Static
        | BindingFlags.DeclaredOnly;

    private const byte TwoByteOpCodePrefix = 0xFE;

    private static readonly Dictionary<int, OperandType> OperandTypesByOpCode = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value & 0xFFFF, code => code.OperandType);

    private readonly HashSet<Type> _referencedTypes = [];
    private readonly HashSet<string> _referencedMemberNames = [];

    private ILReferenceScanner() { }

    /// <summary>The referenced types. A generic type's definition and its arguments are listed separately.</summary>
    public IReadOnlyCollection<Type> ReferencedTypes => _referencedTypes;

    /// <summary>The references in the form that <see cref="PurityRules"/> checks.</summary>
    public AssemblyExternalReferences ReferencedNames =>
        new(
            [.. _referencedTypes.Select(type => type.Assembly.GetName().Name!).Distinct()],
            [.. _referencedTypes.Select(GetFullName)],
            [.. _referencedMemberNames]
        );

    public static ILReferenceScanner Scan(IEnumerable<Type> types)
    {
        var scanner = new ILReferenceScanner();
        foreach (var type in types)
        {
            scanner.ScanType(type);
        }

        return scanner;
    }

    private static string GetFullName(Type type) => (type.FullName ?? type.Name).Replace('+', '.');

    private void ScanType(Type type)
    {
        AddReferencedType(type.BaseType);
        foreach (var inherited in type.GetInterfaces())
        {
            AddReferencedType(inherited);
        }

        foreach (var field in type.GetFields(DeclaredMemberBindingFlags))
        {
            AddReferencedType(field.FieldType);
        }

        foreach (
            var method in type.GetMethods(DeclaredMemberBindingFlags)
                .Concat<MethodBase>(type.GetConstructors(DeclaredMemberBindingFlags))
        )
        {
            ScanSignature(method);
            ScanBody(method);
        }
    }

    private void ScanSignature(MethodBase method)
    {
        AddReferencedType((method as MethodInfo)?.ReturnType);
        foreach (var parameter in method.GetParameters())
        {
            AddReferencedType(parameter.ParameterType);
        }
    }

    private void ScanBody(MethodBase method)
    {
        if (method.GetMethodBody() is not { } body)
        {
            return;
        }

        foreach (var local in body.LocalVariables)
        {
            AddReferencedType(local.LocalType);
        }

        var typeArguments = method.DeclaringType!.GetGenericArguments();
        var methodArguments = method.IsGenericMethodDefinition ? method.GetGenericArguments() : null;
        foreach (var token in ReadMetadataTokens(body.GetILAsByteArray()!))
        {
            AddReferencedMember(method.Module.ResolveMember(token, typeArguments, methodArguments)!);
        }
    }

    private void AddReferencedMember(MemberInfo member)
    {
        if (member is Type type)
        {
            AddReferencedType(type);
            return;
        }

        AddReferencedType(member.DeclaringType);
        _referencedMemberNames.Add($"{GetFullName(GetTypeDefinition(member.DeclaringType!))}.{member.Name}");
        AddReferencedType((member as FieldInfo)?.FieldType);
        if (member is MethodBase method)
        {
            ScanSignature(method);
            Array.ForEach(method.IsGenericMethod ? method.GetGenericArguments() : [], AddReferencedType);
        }
    }

    private void AddReferencedType(Type? type)
    {
        if (type is null or { IsGenericParameter: true } or { IsFunctionPointer: true })
        {
            return;
        }

        if (type.HasElementType)
        {
            AddReferencedType(type.GetElementType());
            return;
        }

        _referencedTypes.Add(GetTypeDefinition(type));
        Array.ForEach(type.GetGenericArguments(), AddReferencedType);
    }

    private static Type GetTypeDefinition(Type type) =>
        type.IsConstructedGenericType ? type.GetGenericTypeDefinition() : type;

    /// <summary>Returns the metadata tokens of the types and members that a method body references.</summary>
    private static IEnumerable<int> ReadMetadataTokens(byte[] code)
    {
        for (var offset = 0; offset < code.Length; )
        {
            var isTwoByteOpCode = code[offset] == TwoByteOpCodePrefix;
            var operand = OperandTypesByOpCode[isTwoByteOpCode ? (code[offset] << 8) | code[offset + 1] : code[offset]];
            offset += isTwoByteOpCode ? 2 : 1;
            if (
                operand
                is OperandType.InlineField
                    or OperandType.InlineMethod
                    or OperandType.InlineTok
                    or OperandType.InlineType
            )
            {
                yield return BitConverter.ToInt32(code, offset);
            }

            offset += GetOperandSize(operand, code, offset);
        }
    }

    private static int GetOperandSize(OperandType operand, byte[] code, int offset) =>
        operand switch
        {
            OperandType.InlineNone => 0,
            OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
            OperandType.InlineVar => 2,
            OperandType.InlineI8 or OperandType.InlineR => 8,
            OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, offset)),
            _ => 4,
        };
}
