// Prints the exports of the TypeScript package, so that a compatible change only adds lines.
// @ts-check
const ts = require('../../clients/typescript/node_modules/typescript');

const indexPath = require.resolve('../../clients/typescript/src/index.ts');
// Types are printed as they are written, so the compiler needs none of the libraries, which are slow to load.
const program = ts.createProgram([indexPath], { module: ts.ModuleKind.NodeNext, noLib: true, types: [] });
const checker = program.getTypeChecker();
const printer = ts.createPrinter({ removeComments: true });

/** @type {(node: ts.Node) => string} */
const print = (node) => printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile()).replace(/\s+/g, ' ');

/**
 * Gives each optional parameter its own line, because a new one breaks no caller.
 * @type {(name: string, declaration: ts.SignatureDeclaration) => string[]}
 */
function describeFunction(name, { typeParameters, parameters, type }) {
  const generics = typeParameters ? `<${typeParameters.map(print).join(', ')}>` : '';
  const required = parameters.filter((parameter) => !checker.isOptionalParameter(parameter));
  const optional = parameters.slice(required.length).map((parameter, index) => {
    return `${name} accepts argument ${required.length + index + 1} ${print(parameter)}`;
  });
  return [`${name}${generics}(${required.map(print).join(', ')})${type ? `: ${print(type)}` : ''}`, ...optional];
}

/** @type {(owner: string, member: ts.Declaration) => string[]} */
function describeMember(owner, member) {
  const name = ts.getNameOfDeclaration(member);
  const modifiers = ts.getCombinedModifierFlags(member);
  if (!name || ts.isPrivateIdentifier(name) || modifiers & ts.ModifierFlags.Private) {
    return [];
  }
  const fullName = `${modifiers & ts.ModifierFlags.Static ? 'static ' : ''}${owner}.${print(name)}`;
  if (ts.isFunctionLike(member)) {
    return describeFunction(fullName, member);
  }
  const { questionToken, type, initializer } = /** @type {ts.PropertyDeclaration} */ (member);
  const prefix = modifiers & ts.ModifierFlags.Readonly ? 'readonly ' : '';
  const property = `${prefix}${fullName}${questionToken ? '?' : ''}`;
  // A release may add values to an enumeration.
  if (type && ts.isUnionTypeNode(type) && type.types.every(ts.isLiteralTypeNode)) {
    return type.types.map((value) => `${property} can be ${print(value)}`);
  }
  return [`${property}: ${print(type ?? initializer ?? name)}`];
}

/** @type {(name: string, symbol: ts.Symbol, declaration: ts.Declaration) => string[]} */
function describeExport(name, symbol, declaration) {
  if (ts.isFunctionDeclaration(declaration)) {
    return describeFunction(name, declaration);
  }
  if (!ts.isClassDeclaration(declaration) && !ts.isInterfaceDeclaration(declaration)) {
    return [`${name} is ${print(declaration)}`];
  }

  const staticType = checker.getTypeOfSymbol(symbol);
  const properties = checker.getDeclaredTypeOfSymbol(symbol).getProperties();
  const members = [...properties, ...staticType.getProperties()].flatMap((member) => member.declarations ?? []);
  const constructors = staticType.getConstructSignatures().flatMap((signature) => signature.declaration ?? []);
  const bases = declaration.heritageClauses?.flatMap((clause) => clause.types) ?? [];
  const lines = [
    `${ts.isClassDeclaration(declaration) ? 'class' : 'interface'} ${name}`,
    ...bases.map((base) => `${name} extends ${print(base)}`),
    ...constructors.filter(ts.isConstructorDeclaration).flatMap((member) => describeFunction(`new ${name}`, member)),
    ...members.flatMap((member) => describeMember(name, member)),
  ];
  // Callers create the options, so a new required property breaks them.
  if (name.endsWith('Options')) {
    const required = properties.filter((property) => !(property.flags & ts.SymbolFlags.Optional));
    lines.push(`${name} requires {${required.map((property) => property.name).join(', ')}}`);
  }
  return lines;
}

const index = checker.getSymbolAtLocation(/** @type {ts.SourceFile} */ (program.getSourceFile(indexPath)));
for (const exported of checker.getExportsOfModule(/** @type {ts.Symbol} */ (index))) {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  for (const declaration of symbol.declarations ?? []) {
    console.log(describeExport(exported.name, symbol, declaration).join('\n'));
  }
}
