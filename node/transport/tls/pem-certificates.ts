/**
 * Parses the certificates in a PEM file individually. OpenSSL stops at the first line that it does not understand, such
 * as where two files were concatenated without a newline, and silently ignores the rest.
 */
import { X509Certificate } from 'node:crypto';
import { decodeDocument } from '../../../platform/text/utf8.ts';

type PemCertificate = { readonly pem: string; readonly certificate: X509Certificate };

const BEGIN = /-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----/g;

/** Text outside the blocks, such as the attributes that OpenSSL exports from PKCS #12, can have any encoding. */
export function pemText(file: Buffer): string {
  try {
    return decodeDocument(file, 'it', { isLossy: true });
  } catch (cause) {
    throw new Error('it is not UTF-8: convert it to PEM in UTF-8', { cause });
  }
}

/** @throws Error with a sentence that explains why the file's certificates are unusable */
export function certificatesIn(file: Buffer): readonly [PemCertificate, ...PemCertificate[]] {
  const text = pemText(file);
  const [first, ...others] = [...text.matchAll(BEGIN)].map(({ index, 1: label }) => {
    const end = `-----END ${label}-----`;
    const pem = text.slice(index, text.indexOf(end, index) + end.length);
    try {
      return { pem, certificate: new X509Certificate(pem) };
    } catch {
      const line = text.slice(0, index).split('\n').length;
      throw new Error(`the certificate that starts on line ${line} is damaged`);
    }
  });
  if (first === undefined) throw new Error('it contains no PEM certificate');
  return [first, ...others];
}

export function joined(certificates: readonly PemCertificate[]): Buffer {
  return Buffer.from(certificates.map(({ pem }) => pem).join('\n'));
}

/**
 * The trust settings (X509_CERT_AUX) that OpenSSL's trusted certificate format appends: trusted to issue server and
 * client certificates (1.3.6.1.5.5.7.3.1 and .2).
 */
const TRUSTED_ISSUER = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

/**
 * Marks each CA as a trust anchor. Users often have, or want to trust, only an intermediate CA. Without this, OpenSSL
 * would also require the root, and Node's servers have no option to change that.
 */
export function trusted(caCertificates: readonly PemCertificate[]): Buffer {
  return joined(
    caCertificates.map(({ pem, certificate }) => {
      const isRoot = certificate.checkIssued(certificate);
      if (isRoot || pem.startsWith('-----BEGIN TRUSTED')) return { pem, certificate };
      const lines = Buffer.concat([certificate.raw, TRUSTED_ISSUER])
        .toString('base64')
        .match(/.{1,64}/g)!;
      const label = 'TRUSTED CERTIFICATE-----';
      return { pem: [`-----BEGIN ${label}`, ...lines, `-----END ${label}`].join('\n'), certificate };
    }),
  );
}
