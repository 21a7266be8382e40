/** `npm run crds`: generates the CRDs and their reference page from operator/api. `--check` only verifies them. */
import { backupCrdFile, backupCrdPage } from './backup-crd.ts';
import { crdFile, crdPage } from './crd.ts';
import { crdReferencePage } from './crd-reference.ts';
import { makeFile } from './made-file.ts';
import { userCrdFile, userCrdPage } from './user-crd.ts';

const complaint = 'does not match the schemas in operator/api';
const manifests = { [crdFile]: crdPage(), [backupCrdFile]: backupCrdPage(), [userCrdFile]: userCrdPage() };
for (const [file, manifest] of Object.entries(manifests)) makeFile(file, manifest, complaint);
makeFile('docs/reference/crds.md', crdReferencePage(Object.values(manifests)), complaint);
